"""The rules of approvals hold for the user tasks of Camunda 8."""

import unittest

from nodes import dev


class Approvals(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        dev().deploy("rules.bpmn")

    def setUp(self):
        self.node = dev()

    def begin(self, process):
        self.instance = self.node.start(process)
        return self.node.task(self.instance)

    def decisions(self):
        return [(it["operator"], it["decision"]) for it in self.node.standing(self.instance)["decisions"]]

    def assert_rejected(self):
        self.assertEqual(self.node.standing(self.instance)["outcome"]["class"], "rejected")

    def test_the_assignee_decides_and_the_action_is_the_decision(self):
        self.node.post(self.begin("plain") + "/completion", {"action": "complete"})
        self.assertEqual((self.decisions(), self.node.nodes(self.instance)), ([("ann", None)], ["plain-pay"]))
        self.node.post(self.begin("plain") + "/completion", {"action": "reject", "variables": {"approved": True}})
        self.assert_rejected()
        self.assertEqual(self.node.get(f"/v2/process-instances/{self.instance}")["state"], "TERMINATED")

    def test_an_unknown_action_is_refused(self):
        task = self.begin("plain")
        for action in ("escalate", "denied"):
            self.node.refused(409, "is no decision of this node", task + "/completion", {"action": action})
        self.assertEqual(self.decisions(), [])

    def test_nobody_and_a_stranger_decide_nothing(self):
        task = self.begin("open")
        self.node.refused(409, "assign the task first", task + "/completion")
        self.node.with_header("quorate-user", "").refused(400, "operator.user", task + "/completion")
        self.node.with_header("quorate-user", "张伟".encode()).post(task + "/completion")
        self.assertEqual(self.decisions(), [("张伟", None)])
        self.node.with_header("quorate-user", "eve").refused(403, "NOT_AUTHORIZED", self.begin("plain") + "/completion")

    def test_a_no_that_the_model_does_not_read_is_refused(self):
        task = self.begin("plain")
        for variables in (
            {"approved": False}, {"approved": "false"}, {"is_approved": 0}, {"managerApproval": "Rejected"},
            {"rejected": True}, {"review": {"accepted": False}}, {"outcome": "DENIED"}, {"通过": False},
            {"approved": None}, {"approved": "later"}, {"approved": -1}, {"审批结果": "不同意"}, {"radio_1": "驳回"},
            {"approved": {"value": False, "type": "Boolean"}}, {"approved": []}, {"approved": ["no"]},
            {"reviews": [{"approved": False}]}, {"answer": "reject"}, {"rejected": "true"}, {"result": "not ok"},
        ):
            self.node.refused(409, "seems to say no", task + "/completion", {"variables": variables})
        for action, variables in (
            ("approve", {"approved": False}), ("approve", {"decision": "reject"}), ("approve", {"审批结果": "不同意"}),
            ("submit", {"status": "rejected"}),
        ):
            self.node.refused(409, "seems to say no", task + "/completion", {"action": action, "variables": variables})
        self.assertEqual(self.decisions(), [])
        self.node.post(task + "/completion", {"action": "approve", "variables": {"termsAccepted": False}})
        self.assertEqual(self.decisions(), [("ann", "approve")])

    def test_ordinary_data_is_no_doubt(self):
        variables = {"name": "Denyse", "country": "NO", "urgent": False, "note": "the first offer was rejected"}
        variables |= {"审批结果": "同意", "rejectCount": 1, "approvedAmount": 0}
        self.node.post(self.begin("plain") + "/completion", {"variables": variables})
        self.assertEqual(self.node.nodes(self.instance), ["plain-pay"])

    def test_a_no_beside_the_variables_is_not_dropped(self):
        task = self.begin("plain")
        for path, body in (
            (task + "/completion", {"approved": False}),
            (task + "/completion?approved=false", {}),
            ("/v2/jobs/9999999/completion", {"approved": False}),
            ("/engine-rest/external-task/9999999-1/complete", {"workerId": "w", "approved": False}),
        ):
            self.node.refused(400, "belongs into `variables`", path, body)

    def test_a_person_finds_what_they_have_completed(self):
        person, tasks = self.id(), []
        for _ in range(3):
            tasks.append(self.begin("open"))
            self.node.with_header("quorate-user", person).post(tasks[-1] + "/completion")
        for order in ("ASC", "DESC"):
            sort = [{"field": "completionDate", "order": order}]
            query = {"filter": {"state": {"$eq": "COMPLETED"}, "assignee": person}, "sort": sort}
            first = self.node.post("/v2/user-tasks/search", {**query, "page": {"limit": 2}})
            rest = self.node.post("/v2/user-tasks/search", {**query, "page": {"after": first["page"]["endCursor"]}})
            found = [f"/v2/user-tasks/{it['userTaskKey']}" for it in first["items"] + rest["items"]]
            self.assertCountEqual(found, tasks)
        done = self.node.task(self.instance, state="COMPLETED", assignee=person)
        self.assertEqual(done, tasks[-1])

    def test_a_no_that_the_model_reads_takes_its_way(self):
        for approved, node in ((False, "drawn-rework"), (True, "drawn-pay")):
            self.node.post(self.begin("drawn") + "/completion", {"variables": {"approved": approved}})
            self.assertEqual(self.node.nodes(self.instance), [node])
        repeated = {"approved": False, "status": "rejected", "comment": "不同意"}
        self.node.post(self.begin("drawn") + "/completion", {"variables": repeated})
        self.assertEqual(self.node.nodes(self.instance), ["drawn-rework"])
        self.node.post(self.begin("bound") + "/completion", {"variables": {"approved": False}})
        self.assert_rejected()
        self.node.post(self.begin("plain") + "/completion", {"variables": {"decision": "reject"}})
        self.assert_rejected()

    def test_each_approver_has_a_task_and_one_vote(self):
        self.instance = self.node.start("both")
        ann, bob = (self.node.task(self.instance, assignee=it) + "/completion" for it in ("ann", "bob"))
        self.node.refused(409, "seems to say no", ann, {"variables": {"approved": False}})
        self.node.post(ann)
        self.node.refused(404, "TASK_NOT_FOUND", ann)
        self.assertEqual(self.node.nodes(self.instance), ["both-review"])
        self.node.refused(400, "OPINION_REQUIRED", bob, {"action": "reject"})
        self.node.post(bob, {"action": "reject", "variables": {"opinion": "too much"}})
        self.assert_rejected()

    def test_without_an_override_an_assignment_is_a_claim(self):
        task = self.begin("offered")
        self.node.refused(403, "not a candidate", task + "/assignment", {"assignee": "eve", "allowOverride": False})
        self.node.post(task + "/assignment", {"assignee": "ann", "allowOverride": False})
        self.node.refused(409, "ALREADY_CLAIMED", task + "/assignment", {"assignee": "bob", "allowOverride": False})
        self.node.post(task + "/assignment", {"assignee": "bob"})
        self.assertEqual(self.node.get(task)["assignee"], "bob")
