// Assertions about an instance. One that fails says where the instance stands.

import { AssertionError } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';

import type { Client } from '../client.js';
import type { CurrentNode, Standing, TraceEntry } from '../generated/types.js';
import { Decimal, type Json, type Variables, type VariablesInput, parseJson, stringifyJson } from '../json.js';
import { isSameSet, nodesOf } from '../reconcile.js';
import { isObject } from '../wire.js';

const POLL_MS = 25;
const SHOWN_FACTS_MAX = 10;

/** The key of an instance, or anything that has one, such as the reply to a start. */
export type InstanceName = string | { instanceKey: string };

interface State {
  standing: Standing;
  variables: Variables;
}

/** Each assertion waits until it holds, so `await` it. */
export class InstanceAssertions {
  readonly #client: Client;
  readonly #instanceKey: string;
  readonly #timeoutMs: number;

  constructor(client: Client, instance: InstanceName, timeoutMs = 10_000) {
    this.#client = client;
    this.#instanceKey = typeof instance === 'string' ? instance : instance.instanceKey;
    this.#timeoutMs = timeoutMs;
  }

  /** The same assertions with another time to wait than 10 s. With 0 they look once. */
  within(timeoutMs: number): InstanceAssertions {
    return new InstanceAssertions(this.#client, this.#instanceKey, timeoutMs);
  }

  /** It waits at exactly these nodes. */
  isWaitingAt(...nodes: [string, ...string[]]): Promise<void> {
    return this.#holds(`to wait at ${nodes.join(', ')}`, it => isSameSet(nodesOf(it.standing), nodes));
  }

  isFinished(): Promise<void> {
    return this.#holds('to be finished', it => Boolean(it.standing.outcome));
  }

  /** It has finished with this code. */
  hasOutcome(code: string): Promise<void> {
    return this.#holds(`to have the outcome ${code}`, it => it.standing.outcome?.code === code);
  }

  /** It has these variables, and perhaps others. Numbers are compared by value. */
  hasVariables(variables: VariablesInput): Promise<void> {
    const text = stringifyJson(variables);
    const wanted = Object.entries(parseJson(text) as Variables);
    return this.#holds(`to have the variables ${text}`, it =>
      wanted.every(([name, value]) => isEqual(it.variables[name] ?? null, value)),
    );
  }

  /** It has completed each of these nodes, and no return has undone that. */
  hasPassed(...nodes: [string, ...string[]]): Promise<void> {
    return this.#holds(`to have passed ${nodes.join(', ')}`, async () => {
      const passed = await this.#passed();
      return nodes.every(node => passed.includes(node));
    });
  }

  /** It has passed none of these nodes so far. */
  hasNotPassed(...nodes: [string, ...string[]]): Promise<void> {
    const wish = `not to have passed ${nodes.join(', ')}`;
    return this.within(0).#holds(wish, async () => !(await this.#passed()).some(node => nodes.includes(node)));
  }

  /** This person's inbox has a task of it. */
  hasTaskFor(user: string, groups?: string[]): Promise<void> {
    return this.#holds(`to have a task for ${user}`, async ({ standing }) => {
      const tasks = await this.#client.listInbox({ user, groups, definitionKey: standing.definitionKey }).toArray();
      return tasks.some(it => it.instanceKey === standing.instanceKey);
    });
  }

  /** It has an open incident, with this code if one is given. */
  hasIncident(code?: string): Promise<void> {
    const wish = code ? `to have the incident ${code}` : 'to have an incident';
    return this.#holds(wish, it => it.standing.incidents.some(incident => !code || incident.code === code));
  }

  hasNoIncidents(): Promise<void> {
    return this.#holds('to have no incidents', it => it.standing.incidentCount === 0);
  }

  async #passed(): Promise<string[]> {
    const { nodes } = await this.#client.getGraph({ instanceKey: this.#instanceKey });
    return nodes.filter(it => it.state === 'done').map(it => it.node);
  }

  async #holds(wish: string, check: (state: State) => boolean | Promise<boolean>): Promise<void> {
    const [instanceKey, deadline] = [this.#instanceKey, performance.now() + this.#timeoutMs];
    for (; ; await sleep(POLL_MS)) {
      const isLast = performance.now() >= deadline;
      const { standing, variables } = await this.#client.getInstance({ instanceKey });
      if (!standing) throw new Error(`the reply for instance ${instanceKey} has no standing`);
      const state = { standing, variables };
      if (await check(state)) return;
      // Nothing more happens to an instance that has finished and has nothing open.
      if (isLast || (standing.outcome && standing.currentNodes.length === 0)) {
        const afterSequence = Math.max(0, standing.version - SHOWN_FACTS_MAX);
        const { entries } = await this.#client.getTrace({ instanceKey, afterSequence });
        throw new AssertionError({ message: `Expected instance ${instanceKey} ${wish}.\n${describe(state, entries)}` });
      }
    }
  }
}

function isEqual(found: Json, wanted: Json): boolean {
  const isNumber = (it: Json) => typeof it === 'number' || typeof it === 'bigint' || it instanceof Decimal;
  if (isNumber(found) || isNumber(wanted))
    return isNumber(found) && isNumber(wanted) && new Decimal(found).equals(wanted);
  if (Array.isArray(found) && Array.isArray(wanted)) {
    return found.length === wanted.length && found.every((it, at) => isEqual(it, wanted[at] ?? null));
  }
  if (!isObject(found) || !isObject(wanted)) return isDeepStrictEqual(found, wanted);
  return Object.keys({ ...found, ...wanted }).every(name => isEqual(found[name] ?? null, wanted[name] ?? null));
}

function describe({ standing, variables }: State, trace: TraceEntry[]): string {
  const { definitionKey, businessKey, outcome, suspension } = standing;
  const state = suspension ? 'is suspended' : 'is running';
  const how = outcome ? `has finished as ${outcome.code} (${outcome.class})` : state;
  const fact = (it: TraceEntry) => [it.kind, it.node, it.operator, it.decision, it.code].filter(Boolean).join(' ');
  return [
    `${definitionKey}${businessKey ? ` ${businessKey}` : ''} ${how}`,
    ...standing.currentNodes.map(it => `waits at ${it.node} for ${waitOf(it)}`),
    ...standing.incidents.map(it => `has the incident ${it.code} at ${it.node}: ${it.message}`),
    `variables: ${stringifyJson(variables)}`,
    'last facts:',
    ...trace.map(it => `  ${fact(it)}`),
  ].join('\n  ');
}

function waitOf({ waitsFor: it }: CurrentNode): string {
  switch (it?.kind) {
    case 'task':
      return `a task of ${it.assignee ?? ([...it.candidateUsers, ...it.candidateGroups].join(', ') || 'anybody')}`;
    case 'job':
      return `a job of type ${it.jobType}`;
    case 'timer':
      return `a timer at ${it.dueAt.toISOString()}`;
    default:
      return it?.kind ?? 'nothing';
  }
}
