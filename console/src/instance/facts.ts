// The trace of an instance: reading it, and what was true after each of its facts.

import { useRef } from 'preact/hooks';
import { get, type Schema, type Variables } from '../api/client';
import { useLoad } from '../api/live';
import { isAskedAgain } from '../approval/case';
import type { States } from '../diagram/diagram';

export type Fact = Schema['TraceEntry'];

export const FACTS_MAX = 20_000;
/** The region that holds the variables of the process. */
const ROOT_REGION = 1;
/** A line that was taken more often shows only its newest numbers. */
const NUMBERS_MAX = 2;

export const isFailure = (it: Fact) => /failed|incident\.raised|error\.thrown|dispatch\.dead/.test(it.kind);

export const isMilestone = (it: Fact) =>
  /^process\.(?!described)|completed|decided$|claimed|activated|reached|returned|fired/.test(it.kind);

export const isByHand = (it: Fact) =>
  !isAskedAgain(it) &&
  /^process\.(rerouted|corrected|reopened|suspended|resumed|terminated|voided|revoked|migrated)|^incident\.(retried|skipped)|^task\.(reassigned|handed_over)|^step\.(inserted|removed)|^debt\.waived/.test(
    it.kind,
  );

/** The instance with all that the page shows of it. Of the trace, only what is new is read again. */
export function useInstance(instance_key: string) {
  const known = useRef<Fact[]>([]);
  const readFacts = async () => {
    for (let hasMore = true; hasMore && known.current.length < FACTS_MAX;) {
      const after_sequence = known.current.at(-1)?.sequence ?? 0;
      const page = await get('/v1/instances/{instance_key}/trace', { instance_key, after_sequence, page_size: 1000 });
      known.current = [
        ...known.current,
        ...page.entries.filter(it => it.sequence > (known.current.at(-1)?.sequence ?? 0)),
      ];
      hasMore = page.truncated && page.entries.length > 0;
    }
    return known.current;
  };
  const load = async () => {
    const [instance, graph, facts] = await Promise.all([
      get('/v1/instances/{instance_key}', { instance_key }),
      get('/v1/instances/{instance_key}/graph', { instance_key }),
      readFacts(),
    ]);
    const { variables, title, imported } = instance;
    return { standing: instance.standing!, variables, title, imported, graph, facts };
  };
  return useLoad(load, [instance_key], { live: instance_key });
}

export type Seen = NonNullable<ReturnType<typeof useInstance>['data']>;

/** What is true after some facts. */
class Moment {
  states: States = {};
  steps: Record<string, string> = {};
  variables: Variables = {};
  incidents = new Map<string, Fact>();
  private numbers = new Map<string, number[]>();
  private nodeOfBranch = new Map<number, string>();
  private entered = new Set<string>();

  /** `sources` has the node at which each line begins. */
  constructor(private sources: Map<string, string>) {}

  add(fact: Fact) {
    const { kind, node } = fact;
    if (fact.region === ROOT_REGION && kind === 'variables.set') Object.assign(this.variables, fact.variables);
    if (fact.region === ROOT_REGION && kind === 'variables.replaced') this.variables = { ...fact.variables };
    if (kind === 'line.taken') this.take(fact.line!, fact.line_number!);
    if (kind === 'branch.ended') this.leave(this.nodeOfBranch.get(fact.branch!));
    if (kind === 'incident.raised') this.incidents.set(fact.incident_key!, fact);
    if (kind === 'incident.resolved') this.incidents.delete(fact.incident_key!);
    fact.path?.forEach(it => this.undo(it.node));
    if (node) this.move(node, fact);
    if (/^process\.(finished|withdrawn|terminated|voided|timed_out|abandoned)$/.test(kind)) this.finish(node);
  }

  private take(line: string, number: number) {
    const numbers = [...(this.numbers.get(line) ?? []), number].slice(-NUMBERS_MAX - 1);
    this.numbers.set(line, numbers);
    this.steps[line] = (numbers.length > NUMBERS_MAX ? '… ' : '') + numbers.slice(-NUMBERS_MAX).join(', ');
    this.states[line] = 'done';
    this.states[this.sources.get(line) ?? line] = 'done';
  }

  private move(node: string, { kind, branch }: Fact) {
    if (kind === 'node.entered') {
      this.nodeOfBranch.set(branch!, node);
      this.entered.add(node);
    }
    if (/^(node\.entered|join\.reached|timer\.armed|(task|job|subscription)\.opened)$/.test(kind))
      this.states[node] = 'current';
    else if (/^(task|job|call|loop|sub_process)\.completed$|^join\.fired$/.test(kind)) this.states[node] = 'done';
    else if (kind === 'activity.cancelled') this.cancel(node);
  }

  private leave(node?: string) {
    if (node && this.states[node] === 'current') this.states[node] = 'done';
  }

  /** An event that only watched an activity leaves no mark. */
  private cancel(node: string) {
    if (this.states[node] === 'current') this.states[node] = this.entered.has(node) ? 'erased' : '';
  }

  private undo(node: string) {
    this.states[node] = 'erased';
    for (const [line, source] of this.sources) if (source === node && this.states[line]) this.states[line] = 'erased';
  }

  private finish(end?: string | null) {
    if (end) this.states[end] = 'done';
    Object.keys(this.states).forEach(it => this.cancel(it));
    this.incidents.clear();
  }
}

export function momentAfter(facts: Fact[], sources: Map<string, string>) {
  const moment = new Moment(sources);
  facts.forEach(it => moment.add(it));
  for (const { node } of moment.incidents.values()) if (node) moment.states[node] = 'incident';
  return moment;
}

/** The failed attempts that led to an incident, each with its worker. */
export function attemptsOf(incident: Schema['Incident'], facts: Fact[]) {
  const attempts: Fact[] = [];
  let worker: Fact['operator'];
  for (const it of facts.filter(fact => incident.activity_key && fact.activity_key === incident.activity_key)) {
    if (it.kind === 'job.activated') worker = it.operator;
    if (it.kind === 'job.failed') attempts.push({ ...it, operator: worker });
  }
  return attempts;
}
