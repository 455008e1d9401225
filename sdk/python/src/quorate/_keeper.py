"""Runs a node until its own input has a line, or closes because the test was killed. Then it removes the folder.

    python _keeper.py FOLDER PROGRAM ARGUMENT...
"""

import os
import shutil
import subprocess
import sys

if __name__ == "__main__":
    try:
        node = subprocess.Popen(sys.argv[2:], stdin=subprocess.DEVNULL)
        # The test sees the end of the output if the node ends.
        os.close(1)
        os.close(2)
        sys.stdin.buffer.readline()
        node.kill()
        node.wait()
    finally:
        shutil.rmtree(sys.argv[1], ignore_errors=True)
