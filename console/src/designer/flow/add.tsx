// The `+` on a line, and its one list: a kind of step, or the people who get the step.

import { groupName } from '../../api/groups';
import { departmentName, directory, nameOf } from '../../api/known';
import { Icon, type IconName } from '../../kit/icons';
import { isSame } from '../../kit/same';
import { soundsLike } from '../../kit/pinyin';
import { count, joined, t } from '../../words';
import { branchTitle, iconOf, titleOf } from '../board';
import { newCard } from '../describe';
import { process } from '../draft';
import type { Attributes, Kind } from '../file/cards';
import type { Place } from '../file/edit';
import { KIND_NAMES } from '../file/names';
import { add, adding, copied, moveTo, moving, paste } from './acts';
import { List, type Entry } from './list';
import { branchAt } from './walk';

/** The kind, its letter, its name, and what it is for. */
const KINDS: [Kind, string, string, string][] = [
  ['ask', 'A', t('Approval', '审批'), t('One or several people decide', '一个人或几个人决定')],
  ['copy', 'C', t('Copy', '抄送'), t('For information only', '只需知晓，不用处理')],
  ['choice', 'B', t('Conditions', '按条件分支'), t('The form decides the route', '按表单内容走不同的路')],
  ['both', 'P', t('In parallel', '同时进行'), t('Branches that all run at once', '几件事一起做，都完成再继续')],
  ['auto', 'S', t('Automatic', '自动处理'), t('One of your systems does it', '由业务系统完成')],
  ['table', 'D', t('Decision table', '决策表'), t('Looks up a value', '查表得出一个值')],
  ['call', 'U', t('Another process', '子流程'), t('Runs it, then continues', '走完另一个流程再继续')],
  ['wait', 'W', KIND_NAMES.wait, t('For a time, or until a date', '等一段时间，或等到某个日期')],
  ['receive', 'R', KIND_NAMES.receive, t('From a system or another process', '收到业务系统或其他流程的消息再继续')],
  ['send', 'M', KIND_NAMES.send, t('To another process', '通知另一个流程继续')],
  ['group', 'G', KIND_NAMES.group, t('An embedded sub-process of several steps', '内嵌子流程，把几个环节归为一组')],
  ['end', 'E', t('End', '结束'), t('With its outcome', '写明结果')],
];
/** What people who know other products type for a kind. */
const OTHER_WORDS: Partial<Record<Kind, string>> = {
  ask: 'vote review sign 会签 或签 投票',
  copy: 'cc notify 通知',
  choice: 'branch if 条件分支',
  both: 'parallel 并行',
  auto: 'service system 系统',
  call: 'subprocess sub-process call 调用',
  wait: 'timer delay pause date 定时器 延时 延迟 计时 日期',
  receive: 'receive event callback 接收消息 回调 事件',
  send: 'publish event 发消息 事件',
  group: 'embedded subprocess sub-process group phase 内嵌子流程 嵌入 分组',
};
const PEOPLE_SHOWN_MAX = 6;
const NAMES_SHOWN_MAX = 3;

/** Whom a step can be given to. `rule` has the attributes of a participant. */
interface Who {
  icon: IconName;
  name: string;
  more: string;
  rule: Attributes;
}

const fits = (typed: string, ...words: (string | null)[]) => words.join(' ').toLowerCase().includes(typed);

function namesOf(ids: string[]) {
  const names = joined(ids.slice(0, NAMES_SHOWN_MAX).map(nameOf));
  if (!ids.length) return t('nobody yet', '还没有人');
  return ids.length > NAMES_SHOWN_MAX
    ? t(`${count(ids.length, 'person', 'people')}`, `${names}等${ids.length}人`)
    : names;
}

function* whoFits(typed: string): Generator<Who> {
  const manager = t('Direct manager', '直属上级');
  if (fits(typed, manager, 'boss superior 主管 领导'))
    yield { icon: 'user', name: manager, more: t('The initiator’s manager', '发起人的上级'), rule: { leader: '1' } };
  const known = directory(true);
  const people = [...(known?.people.values() ?? [])].filter(it => !it.disabled);
  const sets = [
    ['groups', t('Group', '用户组')],
    ['roles', t('Role', '角色')],
    ['posts', t('Post', '岗位')],
  ] as const;
  for (const [kind, word] of sets) {
    for (const id of new Set(people.flatMap(it => it[kind]))) {
      const name = kind === 'groups' ? groupName(id) : id;
      if (!fits(typed, name, id)) continue;
      const members = people.filter(it => it[kind].includes(id)).map(it => it.id);
      yield { icon: 'people', name, more: `${word} · ${namesOf(members)}`, rule: { [kind]: id, asOne: 'true' } };
    }
  }
  for (const { id, name, leader } of known?.departments.values() ?? []) {
    if (!fits(typed, name, id)) continue;
    const [title, members] = [name ?? id, people.filter(it => it.department === id).map(it => it.id)];
    const more = `${t('Department', '部门')} · ${namesOf(members)}`;
    yield { icon: 'people', name: title, more, rule: { departments: id, asOne: 'true' } };
    const head = t(`Head of ${title}`, `${title}负责人`);
    if (leader) yield { icon: 'user', name: head, more: nameOf(leader), rule: { leadersOf: id } };
  }
  for (const { id, name, title, department } of people) {
    // A single letter is the key of a kind of step.
    if (!fits(typed, name, id, title) && !(typed.length > 1 && soundsLike(name, typed, true))) continue;
    const more = [title, department && departmentName(department)].filter(Boolean).join(' · ');
    yield { icon: 'user', name: name ?? id, more, rule: { users: id } };
  }
}

function entriesFor(place: Place, text: string): Entry[] {
  const typed = text.toLowerCase();
  const adds = (kind: Kind, name?: string, rule?: Attributes) => () =>
    add(place, it => ({ ...newCard(it, kind, rule, place), ...(name && { name }) }));
  const hasLetter = (letter: string) => Number(letter.toLowerCase() === typed);
  // A fork or group in a part has no card, so nobody could fill it or delete it.
  const kinds = KINDS.filter(([kind]) => !('line' in place && ['choice', 'both', 'group'].includes(kind)))
    .filter(([kind, letter, title]) => hasLetter(letter) || fits(typed, title, OTHER_WORDS[kind] ?? ''))
    .sort((a, b) => hasLetter(b[1]) - hasLetter(a[1]))
    .map(([kind, letter, title, more]): Entry => ({ icon: iconOf({ kind }), title, more, letter, act: adds(kind) }));
  if (!typed) {
    const { title, text } = copied.value ?? {};
    const words = { title: t(`Paste “${title}”`, `粘贴“${title}”`), more: t('With all its settings', '连同全部设置') };
    return text ? [...kinds, { icon: 'file', ...words, act: () => paste(place, text) }] : kinds;
  }
  const name = typed.replace(/^(copy to |copy |cc |抄送给?)\s*(?=.)/, '');
  const found: Who[] = [];
  for (const who of whoFits(name.replace(/(?<=.)\s*(approves|approval|审批)$/, '')))
    if (found.push(who) === PEOPLE_SHOWN_MAX) break;
  const asks = found.map(({ icon, name, more, rule }): Entry => {
    const title = t(`${name[0].toUpperCase()}${name.slice(1)} approves`, `${name}审批`);
    return { icon, title, more, act: adds('ask', title, rule) };
  });
  const copies = found.map(({ name, more, rule: { asOne: _, ...rule } }): Entry => {
    const title = t(`Copy to ${name}`, `抄送${name}`);
    return { icon: 'copy', title, more, act: adds('copy', title, rule) };
  });
  if (name !== typed && copies.length) return copies;
  const more = t('An approval with this name', '一个叫这个名字的审批');
  return [...kinds, ...asks, ...copies.slice(0, 1), { icon: 'plus', title: text, more, act: adds('ask', text) }];
}

export function AddList() {
  const place = adding.value;
  if (!place) return null;
  return (
    <List
      key={JSON.stringify(place)}
      label={t('A step, a department or a person', '环节、部门或人，例如 财务')}
      beside={`[data-place="${CSS.escape(JSON.stringify(place))}"]`}
      entriesFor={typed => entriesFor(place, typed)}
      onClose={() => (adding.value = undefined)}
    />
  );
}

function whereOf(place: Place) {
  const of = process.value;
  if ('line' in place) return t('on this line', '在这条线上');
  if ('after' in place) {
    const title = titleOf(of.cards.get(place.after) ?? { kind: 'part' });
    return t(`after ${title}`, `在“${title}”之后`);
  }
  const { fork, branch } = branchAt(of, place.branch) ?? {};
  const title = branch && branchTitle(branch, of);
  if (fork?.kind === 'group') return t(`at the start of ${title}`, `在“${title}”开头`);
  return t(`in the branch ${title}`, `在分支“${title}”开头`);
}

/** It adds a step. While a card looks for a new place, it takes that card. */
export function Plus({ place }: { place: Place }) {
  const where = whereOf(place);
  const moved = moving.value;
  return (
    <button
      type="button"
      class="flow-plus"
      data-place={JSON.stringify(place)}
      tabIndex={moved ? 0 : -1}
      aria-label={moved ? t(`Put it ${where}`, `放${where}`) : t(`Add a step ${where}`, `${where}添加环节`)}
      aria-expanded={isSame(place, adding.value)}
      onClick={() => (moved ? moveTo(moved, place) : (adding.value = place))}
    >
      <span>
        <Icon name={moved ? 'down' : 'plus'} />
      </span>
    </button>
  );
}
