// All that is known of one approval, and its story as people tell it.

import { ask, get, problemOf, type Schema } from '../api/client';
import { asMe, session } from '../api/session';

type Fact = Schema['TraceEntry'];
export type Case = Awaited<ReturnType<typeof loadCase>>;

const TRACE_PAGES_MAX = 20;

export async function traceOf(instance_key: string, after?: Fact['sequence']) {
  const facts: Fact[] = [];
  for (let page = 0; page < TRACE_PAGES_MAX; page++) {
    const reply = await get('/v1/instances/{instance_key}/trace', {
      instance_key,
      after_sequence: facts.at(-1)?.sequence ?? after,
      page_size: 1000,
    });
    facts.push(...reply.entries);
    if (!reply.truncated) break;
  }
  return facts;
}

function isMine({ waits_for: wait }: Schema['CurrentNode']) {
  const { user, groups } = session.value;
  if (wait.kind !== 'task') return false;
  const isForAll = !wait.candidate_users.length && !wait.candidate_groups.length;
  return wait.assignee
    ? wait.assignee === user
    : isForAll || wait.candidate_users.includes(user) || wait.candidate_groups.some(it => groups.includes(it));
}

/** Null if the task is no longer open. */
export async function taskOf(task_key: string) {
  try {
    return await get('/v1/tasks/{task_key}', { task_key, user: session.value.user });
  } catch (error) {
    if (problemOf(error).code === 'TASK_NOT_FOUND') return null;
    throw error;
  }
}

/** The newest decision of this person that counts. */
export const lastDecision = (standing: Schema['Standing']) =>
  standing.decisions.findLast(it => it.operator === session.value.user && !it.undone);

/** What the engine lets this person do with the whole request. Only a dry run tells. */
async function allowedIn(standing: Schema['Standing'], hasWork: boolean) {
  const { instance_key, outcome, initiator } = standing;
  const [isOwn, decision] = [initiator === session.value.user, lastDecision(standing)];
  const plain = { instance_key, dry_run: true, view: 'none' as const, ...asMe() };
  const dry = { ...plain, reason: '…' };
  // A warning can be accepted, and without an answer nothing is known against it.
  const passes = (tried: Promise<unknown>) =>
    tried.then(
      () => true,
      error => problemOf(error).isOpen || problemOf(error).code === 'WEAK_BLOCKED',
    );
  const [withdraw, revoke, retract, copy] = await Promise.all([
    isOwn && !outcome && passes(ask('/v1/instances/{instance_key}/withdraw', dry)),
    isOwn && outcome?.class === 'completed' && passes(ask('/v1/instances/{instance_key}/revoke', dry)),
    decision && !outcome && passes(ask('/v1/instances/{instance_key}/retract', { ...dry, node: decision.node })),
    isOwn || hasWork || passes(ask('/v1/instances/{instance_key}/copies', { ...plain, users: [session.value.user] })),
  ]);
  return { withdraw, revoke, retract: Boolean(retract), copy };
}

/** `work` is the work item with this key; without a key, the first one of this person. */
export async function loadCase(instance_key: string, task_key?: string) {
  const [instance, graph, trace, named] = await Promise.all([
    get('/v1/instances/{instance_key}', { instance_key }),
    get('/v1/instances/{instance_key}/graph', { instance_key, ahead: true }),
    traceOf(instance_key),
    task_key ? taskOf(task_key) : null,
  ]);
  const standing = instance.standing!;
  const own = standing.current_nodes.find(isMine);
  const work = named?.actions.length ? named : own ? await taskOf(own.key) : null;
  const allows = await allowedIn(standing, Boolean(work));
  return {
    standing,
    title: instance.title,
    imported: instance.imported,
    variables: work?.variables ?? instance.variables,
    graph,
    trace,
    work,
    allows,
  };
}

/** Something that a person, or a rule in the place of a person, has done. */
export interface Deed {
  fact: Fact;
  /** True if going back has undone it. */
  isUndone: boolean;
  tookMs?: number;
  signature?: Schema['Signature'];
}

const DECISIONS = ['task.decided', 'task.completed', 'task.auto_approved', 'task.auto_rejected'];
const TOLD = [
  ...DECISIONS,
  'process.started',
  'task.returned',
  'task.retracted',
  'task.transferred',
  'task.delegated',
  'task.resolved',
  'task.reassigned',
  'task.handed_over',
  'task.escalated',
  'task.approver_added',
  'task.approver_removed',
  'process.rerouted',
  'process.corrected',
  'process.reopened_at',
  'process.suspended',
  'process.resumed',
  'process.withdrawn',
  'process.terminated',
  'process.voided',
  'process.revoked',
  'debt.waived',
  'rule.waived',
  'copy.sent',
  'copy.circulated',
];

export const isDecision = (fact: Fact) => DECISIONS.includes(fact.kind);
export const isCopy = (fact: Fact) => fact.kind === 'copy.sent' || fact.kind === 'copy.circulated';
/** True if the engine itself has gone back, because the data are no longer those that were approved. */
export const isAskedAgain = (fact: Fact) => fact.code === 'outdated';
export const visitOf = (it: { node?: string | null; visit?: number | null }) => `${it.visit} ${it.node}`;

export function deedsOf({ trace, standing }: Case): Deed[] {
  const deeds: Deed[] = [];
  const openedAt = new Map<string, string>();
  const voted = new Set<string>();
  const signatures = new Map<string, Schema['Signature']>();
  let written: Fact | undefined;
  let skipped: Fact | undefined;
  for (const fact of trace) {
    const visit = visitOf(fact);
    if (fact.kind === 'variables.set') written = fact;
    if (fact.kind === 'incident.skipped') skipped = fact;
    if (fact.kind === 'task.waits' && written?.at === fact.at) askAgain(deeds, fact, written);
    if (fact.kind === 'task.opened') openedAt.set(visit, fact.at);
    if (fact.kind === 'task.decided') voted.add(visit);
    if (fact.signature) signatures.set(`${visit} ${fact.operator}`, fact.signature);
    if (fact.path || fact.kind === 'task.retracted') undo(deeds, fact);
    // The result of a vote only repeats its last voice.
    if (!TOLD.includes(fact.kind) || (fact.kind === 'task.completed' && voted.has(visit))) continue;
    const last = deeds.at(-1);
    // The trace has a fact for each recipient of a copy.
    if (last && isCopy(fact) && (['kind', 'at', 'operator'] as const).every(it => last.fact[it] === fact[it])) {
      last.fact = { ...last.fact, people: [...new Set([...last.fact.people!, ...fact.people!])] };
      continue;
    }
    const began = (isDecision(fact) || fact.kind === 'task.returned') && openedAt.get(visit);
    // The reason for a waiver is given with the skip of its incident.
    const told = fact.kind === 'debt.waived' && skipped?.at === fact.at ? { ...fact, message: skipped.message } : fact;
    deeds.push({ fact: told, isUndone: false, tookMs: began ? Date.parse(fact.at) - Date.parse(began) : undefined });
  }
  for (const deed of deeds.filter(it => isDecision(it.fact))) {
    const { node, operator, at } = deed.fact;
    deed.signature = signatures.get(`${visitOf(deed.fact)} ${operator}`);
    // The standing has only the newest decisions, but it also knows those that count again after "straight back".
    const known = standing.decisions.find(it => it.node === node && it.operator === operator && it.at === at);
    if (known) deed.isUndone = Boolean(known.undone) && (deed.isUndone || !standing.outcome);
  }
  return deeds;
}

/** A work item that was decided waits again after a write, if the write has outdated its vote. */
function askAgain(deeds: Deed[], waits: Fact, written: Fact) {
  const vote = deeds.findLast(it => it.fact.kind === 'task.decided' && it.fact.activity_key === waits.activity_key);
  if (!vote || vote.isUndone) return;
  vote.isUndone = true;
  const [people, names] = [[vote.fact.operator!], Object.keys(written.variables ?? {})];
  deeds.push({ fact: { ...waits, operator: undefined, code: 'outdated', people, names }, isUndone: false });
}

/** Marks the decisions that a move undoes. Who takes a vote back leaves the other votes of that task as they are. */
function undo(deeds: Deed[], move: Fact) {
  const visits = new Set([...(move.path ?? []), move].map(visitOf));
  const isKept = ({ fact }: Deed) =>
    move.kind === 'task.retracted' && fact.node === move.to && fact.operator !== move.operator;
  for (const deed of deeds) deed.isUndone ||= isDecision(deed.fact) && visits.has(visitOf(deed.fact)) && !isKept(deed);
}
