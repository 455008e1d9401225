"""What the clients' own tests do not reach: searches, repeats, limits, and routes that are lacking."""

import gzip
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from decimal import Decimal

from nodes import dev

EXTERNAL = "/engine-rest/external-task"
START = "/engine-rest/process-definition/key/{}/start"


class Routes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        dev().deploy("rules.bpmn")

    def setUp(self):
        self.node, self.topic = dev(), self.id()

    def fetch(self, *topics, **more):
        topics = [{"topicName": it, "lockDuration": 600000} for it in topics or [self.topic]]
        return self.node.post(f"{EXTERNAL}/fetchAndLock", {"workerId": "w", "maxTasks": 1, "topics": topics, **more})

    def activate(self):
        poll = {"type": self.topic, "timeout": 600000, "maxJobsToActivate": 1}
        return self.node.post("/v2/jobs/activation", poll)["jobs"][0]

    def facts(self, instance, kind):
        return [it["kind"] for it in self.node.get(f"/v1/instances/{instance}/trace")["entries"]].count(kind)

    def test_a_search_is_filtered_sorted_and_paged(self):
        keys = [self.node.start("offered", batch=self.topic, number=it) for it in range(5)]
        mine = [{"name": "batch", "value": f'"{self.topic}"'}]
        tasks = self.node.search("user-tasks", processInstanceVariables=mine, candidateUser="bob")
        self.assertCountEqual([it["processInstanceKey"] for it in tasks], keys)
        self.assertEqual(self.node.search("user-tasks", processInstanceVariables=mine, assignee={"$exists": True}), [])
        self.assertEqual(self.node.search("user-tasks", processDefinitionId="unknown"), [])
        self.assertEqual(self.node.search("process-instances", startDate={"$lt": "2001-01-01T00:00:00+08:00"}), [])
        for field in ("processInstanceKey", "startDate"):
            query = {"filter": {"processInstanceKey": {"$in": keys}}, "sort": [{"field": field, "order": "DESC"}]}
            whole = self.node.post("/v2/process-instances/search", query)["items"]
            values = [int(it[field]) if field.endswith("Key") else it[field] for it in whole]
            self.assertEqual((len(whole), values), (5, sorted(values, reverse=True)))

            def page(query=query, **which):
                return self.node.post("/v2/process-instances/search", {**query, "page": {"limit": 2, **which}})

            second = page(after=page()["page"]["endCursor"])
            self.assertEqual((page()["page"]["totalItems"], second["items"]), (5, whole[2:4]))
            self.assertEqual(page(before=second["page"]["startCursor"])["items"], whole[:2])
            self.assertEqual(page(**{"from": 4})["items"], whole[4:])

    def test_what_can_not_be_obeyed_is_refused_by_name(self):
        for name, path, body in (
            ("followUpDate", "user-tasks/search", {"filter": {"followUpDate": {"$exists": True}}}),
            ("COMPLETED", "user-tasks/search", {"filter": {"state": "COMPLETED"}}),
            ("completionDate", "user-tasks/search", {"sort": [{"field": "completionDate"}]}),
            ("candidateUser", "user-tasks/search", {"sort": [{"field": "candidateUser"}]}),
            ("$near", "process-instances/search", {"filter": {"state": {"$near": "ACTIVE"}}}),
            ("$or", "process-instances/search", {"filter": {"$or": [{"state": "ACTIVE"}]}}),
            ("page.after", "process-instances/search", {"page": {"after": "x"}}),
            ("processInstanceKey", "variables/search", {"filter": {"name": "amount"}}),
            ("tags", "process-instances", {"processDefinitionId": "plain", "tags": ["a"]}),
            ("varibles", "process-instances", {"processDefinitionId": "plain", "varibles": {"a": 1}}),
            ("tenant other", "process-instances", {"processDefinitionId": "plain", "tenantId": "other"}),
            ("corrections.assignee", "jobs/9999999/completion", {"result": {"corrections": {"assignee": "eve"}}}),
        ):
            self.node.refused(400, name, f"/v2/{path}", body)
        topic = {"topicName": "a", "lockDuration": 1, "processVariables": {"a": 1}}
        poll = {"workerId": "w", "maxTasks": 1, "topics": [topic]}
        self.node.refused(400, "processVariables", f"{EXTERNAL}/fetchAndLock", poll)
        for typed in ({"type": "Bytes", "value": "AA=="}, {"type": "Integer", "value": "1.5"}, 5):
            self.node.refused(400, "the variable odd", START.format("plain"), {"variables": {"odd": typed}})

    def test_a_lacking_route_says_what_to_use(self):
        for path, instead in (
            ("/v2/process-instances/1/migration", "/v1/orders/migrate"),
            ("/v2/clock/reset", "/v1/clock/advance"),
            ("/v2/unheard-of", "docs/integrate/camunda.md"),
            ("/engine-rest/task/1/complete", "/v1/tasks/KEY/complete"),
            ("/engine-rest/engine/default/history/task", "/trace"),
            ("/flowable-rest/external-job-api/acquire/jobs", "/v1/jobs/activate"),
        ):
            self.node.refused(404, instead, path)

    def test_bodies_and_other_sites_are_guarded(self):
        for path in ("/v2/process-instances", "/engine-rest/message"):
            self.node.refused(413, "TOO_LARGE", path, b" " * (1024 * 1024 + 1))
            self.node.refused(400, "no JSON object", path, b"[]")
            self.node.with_header("Content-Type", "text/plain").refused(415, "application/json", path)
            self.node.with_header("Origin", "https://other.example").refused(403, "NOT_AUTHORIZED", path)
            self.node.with_header("Host", "other.example").refused(403, "NOT_AUTHORIZED", path)
        packed = self.node.with_header("Content-Encoding", "gzip")
        self.assertIn("items", packed.post("/v2/incidents/search", gzip.compress(b"{}")))

    def test_money_keeps_its_digits(self):
        amount = "12345678901234567.89"
        typed = f'"topic": {{"value": "{self.topic}"}}, "a": {{"type": "Double", "value": {amount}}}'
        body = f'{{"variables": {{{typed}}}}}'
        self.node.post(START.format("work"), body.encode())
        (task,) = self.fetch()
        self.node.post(f"{EXTERNAL}/{task['id']}/unlock")
        job = self.activate()
        self.assertEqual([task["variables"]["a"]["value"], job["variables"]["a"]], [Decimal(amount)] * 2)
        self.node.post(f"/v2/jobs/{job['jobKey']}/completion", f'{{"variables": {{"b": {amount}}}}}'.encode())
        found = self.node.search("variables", processInstanceKey=job["processInstanceKey"], name="b")
        self.assertEqual([it["value"] for it in found], [amount])

    def test_a_repeated_report_acts_once(self):
        instance = self.node.start("work", topic=self.topic)
        for failures in (1, 2):
            job = self.activate()
            for _ in range(2):
                self.node.post(f"/v2/jobs/{job['jobKey']}/failure", {"retries": 2})
            self.assertEqual(self.facts(instance, "job.failed"), failures)
        (first,) = self.fetch()
        failure = (f"{EXTERNAL}/{first['id']}/failure", {"workerId": "w", "retries": 2})
        self.node.post(*failure)
        (second,) = self.fetch()
        self.node.post(*failure)
        self.node.refused(400, "LEASE_LOST", f"{EXTERNAL}/{first['id']}/complete", {"workerId": "w"})
        self.node.refused(400, "LEASE_LOST", f"{EXTERNAL}/{second['id']}/complete", {"workerId": "other"})
        for _ in range(2):
            self.node.post(f"{EXTERNAL}/{second['id']}/complete", {"workerId": "w"})
        self.assertEqual([self.facts(instance, it) for it in ("job.failed", "job.completed")], [3, 1])

    def test_an_unlocked_task_can_be_locked_again(self):
        instances = {self.node.start("work", topic=self.topic) for _ in range(2)}
        tasks = self.fetch() + self.fetch()
        for task in tasks:
            self.node.post(f"{EXTERNAL}/{task['id']}/unlock")
        self.node.post(f"{EXTERNAL}/{tasks[1]['id']}/lock", {"workerId": "x", "lockDuration": 600000})
        (other,) = self.fetch(asyncResponseTimeout=120000)
        self.assertEqual({other["processInstanceId"], tasks[1]["processInstanceId"]}, instances)
        self.node.post(f"{EXTERNAL}/{tasks[1]['id']}/complete", {"workerId": "x"})

    def test_a_long_poll_waits_for_any_of_its_topics(self):
        self.assertEqual(self.fetch("idle", self.topic, asyncResponseTimeout=50), [])
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.fetch, "idle", self.topic, asyncResponseTimeout=120000)
            time.sleep(0.2)  # The poll usually waits by then. The test also holds if it does not.
            instance = self.node.start("work", topic=self.topic)
            self.assertEqual([it["processInstanceId"] for it in waiting.result()], [instance])

    def test_a_topic_is_filtered_and_a_task_has_its_priority(self):
        def start(process, key):
            body = {"businessKey": key, "variables": {"topic": {"value": self.topic}}}
            return self.node.post(START.format(process), body)

        def fetch(wait=0, **filters):
            topics = [{"topicName": self.topic, "lockDuration": 600000, **filters}]
            poll = {"workerId": "w", "maxTasks": 1, "asyncResponseTimeout": wait, "topics": topics}
            found = self.node.post(f"{EXTERNAL}/fetchAndLock", poll)
            return [(it["businessKey"], it["priority"], it["retries"]) for it in found]

        start("urgent", "u")
        definition = [start("work", key) for key in "abc"][0]["definitionId"]
        self.assertEqual(fetch(50, businessKey="u", processDefinitionKey="work"), [])
        self.assertEqual(fetch(120000, businessKey="b"), [("b", 0, None)])
        self.assertEqual(fetch(120000, businessKey="c", processDefinitionId=definition), [("c", 0, None)])
        self.assertEqual(fetch(120000, processDefinitionKeyIn=["work", "other"]), [("a", 0, None)])
        self.assertEqual(fetch(120000, withoutTenantId=True), [("u", 7, None)])

    def test_a_filter_says_if_it_can_not_reach_its_task(self):
        for process in ["work", *["urgent"] * 100]:
            self.node.start(process, topic=self.topic)
        topics = [{"topicName": self.topic, "lockDuration": 600000, "processDefinitionKey": "work"}]
        poll = {"workerId": "w", "maxTasks": 1, "topics": topics}
        self.node.refused(400, "a topic of their own", f"{EXTERNAL}/fetchAndLock", poll)

    def test_the_clock_leads_to_that_of_the_node(self):
        instance = self.node.start("later")
        now = datetime.fromisoformat(self.node.get("/v1/clock")["now"].replace("Z", "+00:00"))
        self.node.ok("PUT", "/v2/clock", {"timestamp": int((now + timedelta(days=3)).timestamp() * 1000)})
        self.assertEqual(self.node.get(f"/v2/process-instances/{instance}")["state"], "COMPLETED")

    def test_a_result_that_is_late_gets_a_status_that_no_client_repeats(self):
        body = {"processDefinitionId": "plain", "awaitCompletion": True, "requestTimeout": 1}
        self.node.refused(504, "DEADLINE_EXCEEDED", "/v2/process-instances", body)
