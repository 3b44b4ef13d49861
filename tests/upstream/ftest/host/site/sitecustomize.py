"""The lab's ssh opens no login session, so os.getlogin() would fail."""

import os

os.getlogin = lambda: os.environ["LOGNAME"]
