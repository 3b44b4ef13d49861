"""usage: client.py SOCKET METHOD:HEX...  Makes the calls, prints each reply, and waits for the end of its input."""
import sys

import wire

for step in sys.argv[2:]:
    method, body = step.split(":")
    print(wire.call(sys.argv[1], int(method), bytes.fromhex(body))[1].hex(), flush=True)
sys.stdin.read()
