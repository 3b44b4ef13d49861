# Installed files other than programs, libraries and headers.
