// What must change so that a step without an approver finds one. The engine takes a person only for a task that is open.

import { command, Problem, type Schema, type Variables } from '../api/client';
import { groupName } from '../api/groups';
import { departmentName, nameOf, readDirectory, type Definition, type Directory } from '../api/known';
import { asAdmin, may } from '../api/session';
import { isExpression, mayReplaceIn, namedIn, namesIn, newestOf, replaceIn } from '../definitions/naming';
import { all, parse } from '../diagram/model';
import { readPerson, setMembers, write, type Membership } from '../directory/changes';
import { hasLeft, leadersAbove } from '../directory/tree';
import { refusal } from '../kit/asking';
import { waivedBy } from '../kit/effect';
import { labelsOf } from '../kit/owed';
import { joined, t } from '../words';

export interface Remedy {
  /** What is wrong, and what changes. */
  says: string;
  isAllowed: boolean;
  /** Gives the variables with which the step is tried again. */
  apply(to: string): Promise<Variables | void>;
}

/** A step that has found nobody. */
interface Stuck {
  standing: Schema['Standing'];
  definition: Definition;
  node: string;
  people: Directory;
  /** The values of an attribute in its rules. */
  valuesOf(attribute: string): string[];
}

const MIGRATION_WAIT_MS = 20_000;

function byField({ definition, valuesOf }: Stuck): Remedy | undefined {
  const texts = [...valuesOf('users'), ...valuesOf('assignee')].filter(isExpression);
  const name = texts.map(it => /^\s*(?:=\s*|[$#]\{)([\p{L}_][\p{L}\d_]*)\}?\s*$/u.exec(it)?.[1]).find(Boolean);
  if (!name) return;
  const label = labelsOf([name], definition);
  return {
    says: t(`This person is entered as “${label}”, in this request only.`, `将把此人填入本申请的“${label}”。`),
    isAllowed: true,
    apply: async to => ({ [name]: definition.form.find(it => it.name === name)?.multiple ? [to] : to }),
  };
}

/** Moves an instance to the newest version, if that passes over no approval. */
async function migrate({ instance_key, definition_key }: Schema['Standing']) {
  const order = { instance_key, definition_key, ...asAdmin() };
  const [tried] = (await command('/v1/orders/migrate', { ...order, dry_run: true })).results;
  if (tried?.refusal || waivedBy(tried?.warnings ?? []).length)
    throw refusal(
      t(
        'The newest version differs too much. Migrate this request under Definitions, then try again.',
        '最新版本改动较大。请先在“流程定义”中迁移这份申请，再重试。',
      ),
    );
  const [done] = (await command('/v1/orders/migrate', { ...order, wait_ms: MIGRATION_WAIT_MS })).results;
  if (done?.refusal) throw new Problem({ code: done.refusal, detail: done.message }, '/v1/orders/migrate');
}

async function byName({ standing, definition, node, people }: Stuck): Promise<Remedy | undefined> {
  const leaversIn = (xml: string) =>
    namedIn(xml).flatMap(it =>
      it.node === node && it.person !== '$INITIATOR' && hasLeft(people, it.person) ? it.person : [],
    );
  const leavers = leaversIn(definition.xml);
  if (!leavers.length) return;
  const newest = await newestOf(definition.key);
  const [names, isNamed] = [joined([...new Set(leavers)].map(nameOf)), leaversIn(newest.xml).length > 0];
  return {
    says: isNamed
      ? t(
          `The process names ${names}, who has left. A new version names this person instead, for running and future requests.`,
          `流程指定的${names}已离职。将发布改为此人的新版本，对进行中和今后的申请都生效。`,
        )
      : t(
          `This version names ${names}, who has left. The request moves to the newest version.`,
          `这个版本指定的${names}已离职。本申请将迁移到最新版本。`,
        ),
    isAllowed: !isNamed || mayReplaceIn(newest),
    apply: async to => {
      if (isNamed) await replaceIn(newest, leaversIn(newest.xml), to);
      if (newest.definition!.version !== definition.version) await migrate(standing);
    },
  };
}

function byGroup({ people, valuesOf }: Stuck): Remedy | undefined {
  const present = [...people.people.values()].filter(it => !it.disabled);
  const rules: [Membership, string][] = [
    ['groups', 'groups'],
    ['groups', 'candidateGroups'],
    ['roles', 'roles'],
    ['posts', 'posts'],
  ];
  const named = rules.flatMap(([kind, attribute]) =>
    valuesOf(attribute)
      .flatMap(namesIn)
      .map(name => ({ kind, name })),
  );
  const empty = named.find(({ kind, name }) => !present.some(it => it[kind].includes(name)));
  if (!empty) return;
  const name = groupName(empty.name);
  return {
    says: t(
      `“${name}” has no members. This person joins it, and gets its rights and its future work.`,
      `“${name}”没有成员。此人将加入其中，获得相应权限，并处理今后的申请。`,
    ),
    isAllowed: may('manage-people'),
    apply: to => setMembers(empty.kind, empty.name, [to]),
  };
}

function byHead({ people, valuesOf }: Stuck): Remedy | undefined {
  const named = valuesOf('leadersOf').flatMap(namesIn);
  const department = named.flatMap(it => people.departments.get(it) ?? []).find(it => hasLeft(people, it.leader ?? ''));
  if (!department) return;
  const name = departmentName(department.id);
  return {
    says: t(`${name} has no head. This person becomes its head.`, `${name}没有负责人。此人将成为它的负责人。`),
    isAllowed: may('manage-people'),
    apply: async leader => void (await write({ departments: [{ ...department, leader }] })),
  };
}

function byLeader({ standing: { initiator }, people, valuesOf }: Stuck): Remedy | undefined {
  const asksLeader = [...valuesOf('leader'), ...valuesOf('leadersUpTo')].length > 0 && !valuesOf('of').length;
  if (!asksLeader || !initiator || !people.people.has(initiator)) return;
  const chain = [initiator, ...leadersAbove(people, initiator).filter(it => !hasLeft(people, it))];
  const top = chain.at(-1)!;
  return {
    says: t(
      `${nameOf(top)} has no manager. This person becomes their direct manager, also for future requests.`,
      `${nameOf(top)}没有上级。此人将成为其直属上级，今后的申请也由此人审批。`,
    ),
    isAllowed: may('manage-people'),
    apply: async leader => {
      if (leader === top || leadersAbove(people, leader).includes(top))
        throw refusal(t(`Choose somebody who is not below ${nameOf(top)}.`, `不能选择${nameOf(top)}本人或其下级。`));
      await write({ people: [{ ...(await readPerson(top)), leader, absences: undefined, muted: undefined }] });
    },
  };
}

/** Null if the rules of the step are of another kind. */
export async function remedyFor(standing: Schema['Standing'], definition: Definition, node: string) {
  const step = parse(definition.xml).getElementById(node);
  const rules = step ? [step, ...all(step, 'participant'), ...all(step, 'assignmentDefinition')] : [];
  const valuesOf = (name: string) =>
    rules.flatMap(it => [...it.attributes].filter(one => one.localName === name).map(one => one.value));
  const stuck = { standing, definition, node, valuesOf, people: await readDirectory() };
  return byField(stuck) ?? byGroup(stuck) ?? byHead(stuck) ?? byLeader(stuck) ?? (await byName(stuck)) ?? null;
}
