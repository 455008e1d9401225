// All that depends on one person, and giving it to a successor.

import { command, get, newId, pages, Problem, problemOf, type Schema } from '../api/client';
import { explain } from '../api/explain';
import { allDefinitions, definitionFrom, definitionOf, nameOf, readDirectory, type Directory } from '../api/known';
import { asAdmin, may } from '../api/session';
import { warningWords } from '../api/troubles';
import { mayReplaceIn, namedIn, newestOf, replaceIn, type Published } from '../definitions/naming';
import { t } from '../words';
import { MEMBERSHIPS, write, type Person } from './changes';
import { leaderOf, leadersAbove } from './tree';

const TASKS_MAX = 10_000;
const FILES_AT_ONCE = 6;

export type Part = 'work' | 'reports' | 'standIns' | 'groups' | 'processes';
export type Duties = Awaited<ReturnType<typeof dutiesOf>>;

/** Something that a handover has left as it was. */
export interface Left {
  title: string;
  path: string;
  why: string;
}

/** The open work of a person; null if the reader may not know it. */
async function workOf(user: string) {
  if (!may('see')) return null;
  const list = may('act-for')
    ? (page: object) => get('/v1/inbox', { user, ...page })
    : (page: object) => get('/v1/tasks', { holder: user, ...page });
  return (
    await pages<Pick<Schema['ListTasksReply'], 'tasks' | 'next_cursor'>, Schema['Task']>(
      list,
      it => it.tasks,
      TASKS_MAX,
    )
  ).items;
}

async function processesNaming(id: string) {
  const keys = (await allDefinitions()).map(it => it.key);
  const found: { file: Published; name: string; steps: string[] }[] = [];
  for (let at = 0; at < keys.length; at += FILES_AT_ONCE) {
    for (const file of await Promise.all(keys.slice(at, at + FILES_AT_ONCE).map(newestOf))) {
      const nodes = new Set(namedIn(file.xml).flatMap(it => (it.person === id ? it.node : [])));
      if (!nodes.size) continue;
      const { key, name, nameOf: stepName } = definitionFrom(file);
      found.push({ file, name, steps: [...nodes].filter(it => it !== key).map(stepName) });
    }
  }
  return found;
}

const standsInFor = (id: string) => (it: Schema['Absence']) =>
  it.substitute === id && Date.parse(it.until) > Date.now();

/** What the directory says depends on a person. */
function placesOf(all: Directory, id: string) {
  const others = [...all.people.values()].filter(it => it.id !== id && !it.disabled);
  const kinds = Object.keys(MEMBERSHIPS) as (keyof typeof MEMBERSHIPS)[];
  const memberships = kinds.flatMap(kind => (all.people.get(id)?.[kind] ?? []).map(name => ({ kind, name })));
  return {
    reports: others.filter(it => leaderOf(all, it) === id),
    departments: [...all.departments.values()].filter(it => it.leader === id),
    standIns: others.filter(it => it.absences.some(standsInFor(id))),
    /** Those that have no other member. */
    groups: memberships.filter(({ kind, name }) => !others.some(it => it[kind].includes(name))),
  };
}

export async function dutiesOf(id: string) {
  const [all, work, processes] = await Promise.all([readDirectory(), workOf(id), processesNaming(id)]);
  return { work, processes, ...placesOf(all, id) };
}

/** Marks a person as having left and fills their places, in one change of the directory. */
async function changeDirectory(from: string, to: string, parts: Part[]) {
  const all = await readDirectory();
  const { reports, departments, standIns, groups } = placesOf(all, from);
  const changed = new Map<string, Partial<Person>>();
  const change = (id: string, fields: Partial<Person>) =>
    changed.set(id, { ...all.people.get(id), absences: undefined, muted: undefined, ...changed.get(id), ...fields });
  change(from, { disabled: true });
  if (parts.includes('reports')) {
    reports.filter(it => it.leader === from).forEach(it => change(it.id, { leader: to }));
    // A successor from below moves up, so that nobody leads their own leader.
    const above = leadersAbove(all, from).find(it => it !== to) ?? null;
    if (leadersAbove(all, to).includes(from)) change(to, { leader: above });
  }
  for (const { id, absences } of parts.includes('standIns') ? standIns : []) {
    const passed = (it: Schema['Absence']) => (id === to ? [] : { ...it, substitute: to });
    change(id, { absences: absences.flatMap(it => (standsInFor(from)(it) ? passed(it) : it)) });
  }
  for (const { kind, name } of parts.includes('groups') ? groups : [])
    change(to, { [kind]: [...(changed.get(to) ?? all.people.get(to)!)[kind]!, name] });
  const led = parts.includes('reports') ? departments.map(it => ({ ...it, leader: to })) : [];
  await write({ people: [...changed.values()], departments: led });
}

/** Gives the reason for each instance in which work has stayed. */
async function handOverWork(from: string, to: string) {
  const [request_id, reasons] = [newId(), new Map<string, string>()];
  const reason = t('Has left the company', '离职交接');
  for (let cursor: string | null | undefined; ;) {
    const reply = await command('/v1/handover', {
      request_id,
      from,
      to,
      reason,
      cursor: cursor ?? undefined,
      page_size: 1000,
      ...asAdmin(),
    });
    for (const { instance_key, result } of reply.items) {
      const { code, message, warnings, standing } = result!;
      const nodeName = (id?: string | null) => standing?.current_nodes.find(it => it.node === id)?.name ?? id ?? '';
      if (code !== 'OK') reasons.set(instance_key, explain(new Problem({ code, detail: message })));
      else if (warnings[0]?.code === 'ASSIGNEE_NOT_ALLOWED')
        reasons.set(instance_key, explain(new Problem({ code: warnings[0].code, detail: warnings[0].message })));
      else if (warnings.length) reasons.set(instance_key, warningWords(warnings[0], nodeName(warnings[0].node)));
    }
    // The server would offer the same part again for as long as one of its instances is suspended.
    if (reply.finished || reply.items.some(it => it.result!.retryable)) return reasons;
    cursor = reply.next_cursor;
  }
}

async function handOverProcesses(from: string, to: string) {
  const left: Left[] = [];
  for (const { file, name } of await processesNaming(from)) {
    const key = encodeURIComponent(file.definition!.key);
    const stays = (why: string, path = `/designer/${key}/flow`) => left.push({ title: name, path, why });
    try {
      if (!mayReplaceIn(file)) stays(t('Change it in the designer.', '请在流程设计中修改。'));
      else if (await replaceIn(file, [from], to))
        stays(t('Some requests stay on the old version.', '部分申请仍留在原版本。'), `/definitions/${key}`);
    } catch (error) {
      stays(explain(problemOf(error)));
    }
  }
  return left;
}

/** Marks a person as having left, and gives these parts to a successor. A repeat does only what is still to do. */
export async function handOver(from: string, to: string, parts: Part[]): Promise<Left[]> {
  // This comes first, so that no new work arrives meanwhile.
  await changeDirectory(from, to, parts);
  const processes = parts.includes('processes') ? await handOverProcesses(from, to) : [];
  if (!parts.includes('work')) return processes;
  const reasons = await handOverWork(from, to);
  const work = ((await workOf(from)) ?? []).map(it => ({
    title: titleOf(it),
    path: `/operate/instances/${it.instance_key}`,
    why: reasons.get(it.instance_key) ?? t('It was not handed over. Try again.', '没有交接，请重试。'),
  }));
  return [...work, ...processes];
}

/** "Ann · Leave · Line manager". */
export const titleOf = (it: Schema['Task']) =>
  [it.initiator && nameOf(it.initiator), it.title ?? definitionOf(it)?.name ?? it.definition_key, it.name ?? it.node]
    .filter(Boolean)
    .join(' · ');
