// The people whom the rules of a card mean today. The engine finds them.

import { nameOf } from '../../api/known';
import { Who } from '../../kit/parts';
import { joined, t } from '../../words';
import { checked, example, process } from '../draft';
import type { Settings } from '../file/cards';
import { findingsAt } from '../findings';
import { Pick, say } from '../sentence';
import { headcount, people } from './names';
import { COPY, participantsOf } from './who';

const FACES_MAX = 12;
const DEPENDS: Record<string, string> = {
  form: t('Who it is depends on the form.', '具体是谁取决于表单的内容。'),
  earlier_step: t('Who it is depends on an earlier step.', '具体是谁取决于之前的环节。'),
  worker: t('A system finds them when the step begins.', '环节开始时由系统找人。'),
};

export function Today({ card, of }: { card: Settings; of: 'people' | 'copies' }) {
  const step = checked.value?.people.find(it => it.node === card.id);
  const rules =
    of === 'people'
      ? participantsOf(card, process.value)
      : card.rules.filter(it => it.name === COPY).map(it => it.attributes);
  if (findingsAt(card.id).some(it => it.isError) && !step) return null;
  if (checked.value && !step && rules.length && checked.value.findings.length)
    return (
      <p class="today">
        {t('The people are shown once the draft has no errors.', '草稿没有错误后，这里会显示具体的人。')}
      </p>
    );
  const found = of === 'copies' ? step?.copies : step?.deciders && [step.deciders];
  if (!found?.length || found[0].is_everybody) return null;
  const standIns = found.flatMap(it => it.stand_ins);
  const users = [
    ...new Set(found.flatMap(it => it.users).map(id => standIns.find(it => it.absent === id)?.person ?? id)),
  ];
  const depends = [...new Set(found.flatMap(it => DEPENDS[it.depends_on ?? ''] ?? []))];
  const isNamed = of === 'copies' || !step!.participants.length || step!.participants.some(it => !it.is_nobody);
  const readsInitiator = rules.some(it => it.initiator || ((it.leader || it.leadersUpTo) && !it.of));
  const initiator = Pick({
    label: t('Example initiator', '示例发起人'),
    value: example.value,
    options: people,
    nameOf,
    onChange: it => (example.value = it),
  });
  const away = standIns.map(it =>
    t(
      `${nameOf(it.absent)} is away, ${nameOf(it.person)} stands in`,
      `${nameOf(it.absent)}不在岗，由${nameOf(it.person)}代理`,
    ),
  );
  const sentences = [
    readsInitiator && say('If {0} starts it:', '如果由{0}发起：', initiator),
    !isNamed && users.length > 0 && t('The rule finds nobody, so it goes to them.', '按规则找不到人，所以交给他们。'),
    !isNamed &&
      !users.length &&
      found.some(it => !it.is_nobody) &&
      t('The rule finds nobody; see “What if”.', '按规则找不到人，见“例外情况”。'),
    isNamed && users.length > 0 && t(`${headcount(users.length)} today.`, `今天会是这 ${users.length} 人。`),
    found.every(it => it.is_nobody) && <span class="ga">{t('Nobody matches today.', '今天找不到人。')}</span>,
    away.length > 0 && joined(away) + t('.', '。'),
    ...depends,
  ];
  return (
    <>
      {users.length > 0 && (
        <div class="faces">
          {users.slice(0, FACES_MAX).map(id => (
            <Who id={id} />
          ))}
          {users.length > FACES_MAX && <span class="f">+{users.length - FACES_MAX}</span>}
        </div>
      )}
      <div class="today">{sentences.map(it => it && [it, t(' ', '')])}</div>
    </>
  );
}
