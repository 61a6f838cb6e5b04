import signal
import sys
import time

from shop import RELEASE, query

signal.signal(signal.SIGTERM, lambda *_: sys.exit())
while True:
    query("update orders set shipped_by = %s where shipped_by is null", RELEASE)
    time.sleep(0.5)
