"""Sign-in, rights, tenants, field rights and the audit hold on the routes of Camunda."""

import base64
import unittest

from nodes import GLOBEX, Caller, guarded

POLL = {"workerId": "w", "maxTasks": 1, "topics": [{"topicName": "none", "lockDuration": 1000}]}
FETCH = "/engine-rest/external-task/fetchAndLock"


class Rights(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        guarded().deploy("rules.bpmn")

    def setUp(self):
        self.root = guarded()

    def token(self, owner, *rights):
        return self.root.post("/v1/tokens", {"owner": owner, "rights": rights})["secret"]

    def caller(self, owner, *rights):
        return self.root.with_token(self.token(owner, *rights))

    def test_each_route_needs_credentials_and_its_right(self):
        nobody, worker = Caller(self.root.url), self.caller("robot", "work")
        for path, body in (
            ("/v2/process-instances", {"processDefinitionId": "plain"}),
            ("/v2/process-instances/search", {}),
            ("/v2/messages/publication", {"name": "a"}),
            ("/engine-rest/process-definition/key/plain/start", {}),
            ("/engine-rest/message", {"messageName": "a"}),
        ):
            nobody.refused(401, "UNAUTHENTICATED", path, body)
            worker.refused(403, "NOT_AUTHORIZED", path, body)
        self.assertEqual(worker.post(FETCH, POLL), [])
        filtered = {**POLL, "topics": [{**POLL["topics"][0], "businessKey": "a"}]}
        self.assertEqual(worker.post(FETCH, filtered), [])
        for poll in (POLL, filtered):
            self.caller("erp", "start").refused(403, "NOT_AUTHORIZED", FETCH, poll)
        done = {"filter": {"state": "COMPLETED", "assignee": "ann"}}
        self.caller("eve", "start").refused(403, "NOT_AUTHORIZED", "/v2/user-tasks/search", done)

    def test_the_password_of_basic_credentials_is_a_token(self):
        def basic(password):
            return self.root.with_header("Authorization", b"Basic " + base64.b64encode(f"a:{password}".encode()))

        token = self.token("robot", "work")
        self.assertEqual(basic(token).post(FETCH, POLL), [])
        basic("demo").refused(401, "UNAUTHENTICATED", FETCH, POLL)
        basic(token).refused(401, "UNAUTHENTICATED", "/v1/me", method="GET")

    def test_only_the_assignee_decides_or_a_system_that_may_act_for_them(self):
        instance = self.root.start("plain")
        task = self.root.task(instance)
        for rights in (["see"], ["see", "work"], ["administer"]):
            self.caller("eve", *rights).refused(403, "NOT_AUTHORIZED", task + "/completion")
        self.caller("eve", "see").refused(403, "NOT_AUTHORIZED", task + "/assignment", {"assignee": "eve"})
        self.caller("robot", "work").refused(404, "NOT_FOUND", task + "/completion")
        job = task.replace("user-tasks", "jobs")
        self.caller("robot", "work").refused(404, "JOB_NOT_OPEN", job + "/completion")
        self.caller("robot", "work").refused(403, "NOT_AUTHORIZED", job + "/error", {"errorCode": "A"})
        self.caller("erp", "act-for").post(task + "/completion")
        entries = self.root.get(f"/v1/instances/{instance}/trace")["entries"]
        self.assertIn(("ann", "erp"), [(it.get("operator"), it.get("through")) for it in entries])

    def test_a_person_finds_claims_and_decides_their_own_work(self):
        instance, bob = self.root.start("offered"), self.caller("bob", "start")
        self.assertEqual(self.caller("eve", "start").search("user-tasks", processInstanceKey=instance), [])
        task = bob.task(instance)
        bob.refused(403, "NOT_AUTHORIZED", task + "/assignment", {"assignee": "ann"})
        bob.post(task + "/assignment", {"assignee": "bob"})
        bob.post(task + "/completion", {"action": "approve"})
        self.assertEqual(self.root.standing(instance)["last_transition"]["operator"], "bob")

    def test_a_hidden_field_is_not_shown_found_or_written(self):
        instance, ann = self.root.start("plain", salary=777, amount=1), self.caller("ann", "see")
        task = ann.task(instance)
        self.assertEqual([it["name"] for it in ann.post(task + "/variables/search")["items"]], ["amount"])
        self.assertEqual([it["name"] for it in ann.search("variables", processInstanceKey=instance)], ["amount"])
        self.assertEqual(list(ann.get(f"/engine-rest/process-instance/{instance}/variables")), ["amount"])
        guess = {"processInstanceKey": instance, "variables": [{"name": "salary", "value": "777"}]}
        self.assertEqual([len(it.search("process-instances", **guess)) for it in (ann, self.root)], [0, 1])
        ann.refused(409, "FIELD_NOT_ALLOWED", task + "/completion", {"variables": {"salary": 1}})

    def test_a_tenant_sees_only_its_own(self):
        instance, globex = self.root.start("plain"), self.root.with_token(GLOBEX)
        globex.refused(404, "NOT_FOUND", f"/v2/process-instances/{instance}", method="GET")
        globex.deploy("camunda7.bpmn")
        started = globex.post("/engine-rest/process-definition/key/charge/tenant-id/globex/start")
        self.assertEqual(started["tenantId"], "globex")
        self.assertEqual([it["tenantId"] for it in globex.search("process-instances")], ["globex"])
        self.root.refused(400, "tenant globex", "/engine-rest/process-definition/key/plain/tenant-id/globex/start")

    def test_the_acts_of_an_administrator_are_in_the_audit(self):
        instance, admin = self.root.start("plain"), self.caller("ida", "administer")
        admin.post(self.root.task(instance) + "/assignment", {"assignee": "bob"})
        admin.post(f"/v2/process-instances/{instance}/cancellation")
        audit = self.root.get("/v1/audit?page_size=1000")["entries"]
        acts = {it["operation"] for it in audit if it["user"] == "ida"}
        self.assertLessEqual({"ReassignTask", "TerminateInstance"}, acts)
