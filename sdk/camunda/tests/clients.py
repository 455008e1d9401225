"""Camunda's own clients, with their defaults. Each program gets the node's address, and fails if a check does."""

import os
import subprocess
import unittest

from nodes import HERE, dev

RUN = HERE / "../../../cluster-tests/clients/run.sh"


class Clients(unittest.TestCase):
    def play(self, language, program):
        lacks = subprocess.run([RUN, "lacks", language], check=True, capture_output=True, text=True).stdout.strip()
        if lacks:
            self.assertFalse(os.environ.get("QUORATE_SKIP_NOTHING"), f"{program} needs {lacks}")
            self.skipTest(f"{program} needs {lacks}")
        own = {name: it for name, it in os.environ.items() if not name.startswith(("CAMUNDA_", "ZEEBE_"))}
        ended = subprocess.run(
            [RUN, "run", language, program, dev().url], cwd=HERE, env={**own, "no_proxy": "*"},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600,
        )
        self.assertTrue(ended.returncode == 0 and "all is well" in ended.stdout, ended.stdout[-6000:])

    def test_java_of_camunda_8(self):
        self.play("java8", "Camunda8.java")

    def test_both_rest_clients_in_javascript_of_camunda_8(self):
        self.play("node", "camunda8.cjs")

    def test_java_of_camunda_7(self):
        dev().deploy("camunda7.bpmn")
        self.play("java7", "Camunda7.java")

    def test_javascript_of_camunda_7(self):
        self.play("node7", "camunda7.cjs")

    def test_python_of_camunda_7(self):
        dev().deploy("camunda7.bpmn")
        self.play("python7", "camunda7.py")
