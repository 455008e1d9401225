// Gives a step that has no approver to a person.

import { command, get, type Schema } from '../api/client';
import { definitionOf, nameOf, person, renewDirectory } from '../api/known';
import { useLoad } from '../api/live';
import { asAdmin } from '../api/session';
import { causeOf } from '../api/troubles';
import { Asking, Entry, refusal, Telling, textIn } from '../kit/asking';
import { Note, Waiting } from '../kit/parts';
import { One } from '../kit/picker';
import { t } from '../words';
import { Reassign } from './acts';
import { mend } from './mend';
import { remedyFor, type Remedy } from './remedy';
import type { Instance } from './variables';

interface Props {
  opened: Instance;
  incident: Schema['Incident'];
}

const tasksAt = ({ current_nodes }: Schema['Standing'], node: string) =>
  current_nodes.flatMap(it =>
    it.node === node && it.waits_for.kind === 'task' ? { ...it.waits_for, key: it.key } : [],
  );

/** Tries the step again once it can find somebody, and gives the words for what has come of it. */
async function give(instance_key: string, node: string, remedy: Remedy, to: string, reason: string) {
  const variables = (await remedy.apply(to)) ?? undefined;
  renewDirectory();
  let standing = (await get('/v1/instances/{instance_key}', { instance_key })).standing!;
  const open = standing.incidents.find(it => it.node === node);
  if (open) {
    const mended = await mend(instance_key, open, { variables, reason });
    if (mended.again)
      throw refusal(
        t(`It has stopped again: ${causeOf(mended.again.code)}.`, `再次出现异常：${causeOf(mended.again.code)}。`),
      );
    standing = mended.standing;
  }
  const tasks = tasksAt(standing, node);
  const hasIt = tasks.some(it => [it.assignee, it.substituted_from, ...it.candidate_users].includes(to));
  // A task that the rules have given to somebody else stays theirs.
  const isFree = !hasIt && tasks.length === 1 && !tasks[0].assignee;
  if (isFree) await command('/v1/tasks/{task_key}/reassign', { task_key: tasks[0].key, to, reason, ...asAdmin() });
  return hasIt || isFree
    ? t(`${nameOf(to)} has it now.`, `已交给${nameOf(to)}。`)
    : t('The request goes on by the rules of the step.', '申请已按本环节的规则继续。');
}

function Unopened({ opened: { standing }, incident: { node } }: Props) {
  const definition = definitionOf(standing);
  const loaded = useLoad(
    async () => definition && { remedy: await remedyFor(standing, definition, node) },
    [!definition],
  );
  const [name, remedy] = [definition?.nameOf(node) ?? node, loaded.data?.remedy];
  const title = t(`Give “${name}” to somebody`, `为“${name}”指定审批人`);
  if (!remedy?.isAllowed)
    return (
      <Telling title={title}>
        {!loaded.data ? (
          <Waiting of={loaded} />
        ) : remedy ? (
          <Note tone="ga">
            {remedy.says}{' '}
            {t('You can’t make that change here. Ask an administrator.', '你无法在这里完成这项修改，请联系管理员。')}
          </Note>
        ) : (
          <Note tone="ga">
            {t(
              'This step finds its approvers by a rule that can’t be corrected here. Correct the directory or the data, and try again.',
              '这个环节的审批人规则无法在这里修正。请修改组织或变量后重试。',
            )}
          </Note>
        )}
      </Telling>
    );
  const act = (fields: FormData) => {
    const to = textIn(fields, 'to');
    if (!to) throw refusal(t('Choose a person.', '请选择人员。'));
    return give(standing.instance_key, node, remedy, to, textIn(fields, 'reason'));
  };
  return (
    <Asking title={title} confirm={t('Give it', '指定')} act={act}>
      <One label={t('Approver', '审批人')} name="to" />
      <Note tone="ga">{remedy.says}</Note>
      <Entry label={t('Reason', '原因')} name="reason" required />
    </Asking>
  );
}

/** An open task is reassigned. A step that could not open needs its cause removed. */
export function GiveTo(props: Props) {
  const tasks = tasksAt(props.opened.standing, props.incident.node);
  const vacant = tasks.find(it => !it.assignee || (person(it.assignee)?.disabled ?? true)) ?? tasks[0];
  return vacant ? <Reassign opened={props.opened} item={vacant.key} /> : <Unopened {...props} />;
}
