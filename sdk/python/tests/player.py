"""Plays the scenario of sdk/tests with the blocking client, or with the argument `async` the asynchronous one."""

import asyncio
import inspect
import sys
from contextlib import AsyncExitStack

import quorate
from quorate import Answer, Operator


async def got(value):
    return await value if inspect.isawaitable(value) else value


async def listed(items):
    return [it async for it in items] if hasattr(items, "__aiter__") else list(items)


def nodes(standing):
    return [it.node for it in standing.current_nodes] if standing else []


def pay(job):
    if job.variables.get("decline"):
        raise quorate.BusinessError("DECLINED")
    return {"paid": job.variables["amount"]}


async def pay_later(job):
    return pay(job)


class Player:
    def __init__(self, is_async):
        self.is_async, self.phases, self.workers = is_async, [], AsyncExitStack()

    def on_event(self, event):
        self.phases.append(event.phase)
        if event.phase == "try" and event.variables.get("unusual"):
            return Answer.warn("unusual")
        return Answer.result({"booked": event.variables["paid"]}) if event.phase == "call" else None

    async def on_event_later(self, event):
        return self.on_event(event)

    async def connect(self, addresses, token, secret):
        client = quorate.AsyncClient if self.is_async else quorate.Client
        self.client = client(*addresses, token=token, call_timeout=120)
        handler = quorate.Handler(self.on_event_later if self.is_async else self.on_event, secret=secret)
        return {"handler": handler.serve().url}

    async def deploy(self, name, content):
        await got(self.client.deploy(quorate.api.Resource(name=name, content=content)))

    async def start(self, definition, variables, **rest):
        reply = await got(self.client.start_instance(definition, variables=quorate.loads(variables), **rest))
        standing = reply.standing
        return dict(instance=reply.instance_key, created=reply.created, version=standing.version, nodes=nodes(standing))

    async def inbox(self, definition, **rest):
        tasks = await listed(self.client.list_inbox(definition_key=definition, **rest))
        return {"tasks": [it.key for it in tasks], "instances": [it.instance_key for it in tasks]}

    async def complete(self, user, groups, task=None, instance=None, node=None, **rest):
        client, rest["operator"] = self.client, Operator(user=user, groups=groups)
        sent = client.complete_task(task, **rest) if task else client.complete_task_by_node(instance, node, **rest)
        return {"nodes": nodes((await got(sent)).standing)}

    async def get(self, instance):
        reply = await got(self.client.get_instance(instance))
        return {
            "nodes": nodes(reply.standing),
            "outcome": reply.standing.outcome and reply.standing.outcome.code,
            "business_key": reply.standing.business_key,
            "variables": quorate.dumps(reply.variables),
        }

    async def reconcile(self, instance, **known):
        adopt = await got(self.client.reconcile(instance, **known))
        return {"agrees": adopt.agrees, "nodes": adopt.nodes, "deciders": [it.operator for it in adopt.decisions]}

    async def work(self, job_type):
        if self.is_async:
            await self.workers.enter_async_context(self.client.worker(job_type, pay_later))
        else:
            self.workers.enter_context(self.client.worker(job_type, pay))

    async def stop_work(self):
        await self.workers.aclose()

    async def handled(self):
        phases, self.phases = self.phases, []
        return {"phases": phases}

    async def feed(self, definition, file):
        entries = await listed(self.client.feed(quorate.FilePositions(file), definition_key=definition).drain())
        return {"facts": [f"{it.instance_key}:{it.sequence}" for it in entries]}


async def main():
    player = Player(sys.argv[1:] == ["async"])
    while line := await asyncio.to_thread(sys.stdin.buffer.readline):
        step = quorate.loads(line)
        try:
            reply = await getattr(player, step.pop("do"))(**step) or {}
        except quorate.Refused as error:
            reply = dict(refused=error.code, repair=error.repair, ack_token=error.ack_token)
            reply["nodes"] = nodes(error.standing)
        sys.stdout.buffer.write(quorate.dumps(reply).encode() + b"\n")
        sys.stdout.buffer.flush()


asyncio.run(main())
