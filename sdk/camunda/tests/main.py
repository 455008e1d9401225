"""Runs the tests, and prints their counts as the gate reads them."""

import sys
import unittest

result = unittest.TextTestRunner(stream=sys.stdout).run(
    unittest.defaultTestLoader.loadTestsFromNames(sys.argv[1:] or ["clients", "approvals", "routes", "rights"])
)
failed = len(result.failures) + len(result.errors)
for _, reason in result.skipped:
    print(f"skipped: {reason}")
passed = max(0, result.testsRun - failed - len(result.skipped))
print(f"test result: {'FAILED' if failed else 'ok'}. {passed} passed; {failed} failed;")
sys.exit(failed > 0)
