// The sentences of a step of people: their order, what the people may do, and their rights to the form.

import { joined, t } from '../../words';
import { firstFormOf, type Card } from '../file/cards';
import { fieldsOf, rightOf, setRight, split, withColumns, type Right } from '../form/fields';
import { Several, Spoken, Typed, upTo, type Option } from '../sentence';
import { returnLines, returnTick } from './back';
import { choice } from './choices';
import { fieldOptions } from './names';
import { APPROVAL, rare, rareList, RETURN, type Line, type Section, type Sheet, type Spot } from './sheet';
import { passSection } from './vote';
import { whatIfSection } from './what-if';
import { copySection, whoSection } from './who';

const ADD_DEPTH_MAX = 16;

export function askSections(sheet: Sheet): Section[] {
  const isForm = firstFormOf(sheet.process)?.id === sheet.card.id;
  const rules = [passSection(sheet), maySection(sheet), whatIfSection(sheet)];
  // Whoever fills in the first form decides nothing, so that all rules of a decision are rare there.
  if (isForm) for (const line of rules.flatMap(it => it.lines)) if (line) line.isRare = true;
  return [
    whoSection(sheet, isForm ? t('Who fills it in', '谁来填写') : t('Who decides', '谁来审批')),
    ...rules,
    copySection(sheet, t('Copies', '抄送'), 'decided'),
    rightsSection(sheet),
  ];
}

function ticksLine(sheet: Sheet, approval: Spot, back: Spot): Line {
  const isOff = (name: string) => ['false', '0'].includes(approval.get(name));
  const flag = (name: string, off = 'false') =>
    [!isOff(name), (isOn: boolean) => approval.set({ [name]: isOn ? undefined : off })] as const;
  const ticks = [
    [t('Return', '退回'), ...returnTick(sheet, back)],
    [t('Transfer', '转办'), ...flag('transferable')],
    [t('Add approvers', '加签'), ...flag('addDepth', '0')],
    [t('Batch', '批量同意'), ...flag('batchable')],
  ] as const;
  const boxes = ticks.map(([words, isOn, set]) => (
    <label class="tick">
      <input type="checkbox" checked={isOn} onChange={it => set(it.currentTarget.checked)} />
      {words}
    </label>
  ));
  const words = joined(ticks.filter(it => it[1]).map(it => it[0])) || t('Nothing', '无');
  return {
    topic: t('Approvers may also', '可用操作'),
    isUsual: ticks.every(it => it[1]),
    says: <Spoken words={words}>{boxes}</Spoken>,
  };
}

/** The decisions that a step, or each step of a process, takes beside approving and rejecting. */
export function wordsLine(spot: Spot) {
  const any = t('any word', '任何词');
  return rareList(
    spot,
    'words',
    t('Other decisions', '其他决定'),
    ['These decisions count as approval too: {0}', '这些决定也算同意：{0}'],
    {
      options: () => [['*', any]],
      nameOf: it => (it === '*' ? any : it),
      other: it => (/^[^=,，、;；()]+$/.test(it) ? it : undefined),
      none: t('none', '无'),
    },
  );
}

function maySection(sheet: Sheet): Section {
  const [approval, back] = [sheet.rule(APPROVAL), sheet.rule(RETURN)];
  const decisions: Option[] = [
    ['approve', t('to approve', '同意')],
    ['reject', t('to reject', '拒绝')],
    ['*', t('for every decision', '任何决定')],
  ];
  const forDecisions = {
    options: decisions,
    none: t('for no decision', '（未选）'),
    join: (it: string[]) => it.join(t(' and ', '和')),
  };
  const depth = approval.get('addDepth');
  const deeper = (label: string) =>
    Typed({
      label,
      value: depth || '1',
      check: upTo(ADD_DEPTH_MAX),
      onChange: it => approval.set({ addDepth: +it === 1 ? undefined : String(+it) }),
    });
  const lines = [
    ticksLine(sheet, approval, back),
    ...returnLines(sheet, back),
    rareList(
      approval,
      'opinionFor',
      t('Required comment', '必须写意见'),
      ['A comment is required {0}', '{0}时必须写意见'],
      forDecisions,
    ),
    rareList(
      approval,
      'signatureFor',
      t('Signature', '必须签名'),
      ['A signature is required {0}', '{0}时必须签名'],
      forDecisions,
    ),
    wordsLine(approval),
    depth !== '0' &&
      rare(
        approval,
        'addDepth',
        t('Levels of added approvers', '加签层数'),
        ['Levels of added approvers: at most {0}', '加签最多 {0} 层'],
        deeper,
      ),
    choice(back, 'retractable'),
    choice(back, 'readBlocksRetract'),
    choice(approval, 'reassignable'),
    choice(approval, 'resolveTo'),
  ];
  return { title: t('Approvers may also', '可用操作'), lines };
}

const RIGHTS: [Right, english: string, chinese: string][] = [
  ['required', 'must fill in', '必须填写'],
  ['write', 'may fill in', '可以填写'],
  ['read', 'can only read', '只读'],
  ['hidden', "don't see", '看不到'],
];

/** Each right with the fields that the step names for it, and the right to all other fields. */
function rightsSection(sheet: Sheet): Section {
  const { process, card } = sheet;
  const rules = sheet.rules('quorate:field').map(it => ({ names: split(it.get('name')), access: it.get('access') }));
  const others = rules.find(it => it.names.includes('*'))?.access ?? 'write';
  const fields = withColumns(fieldsOf(process));
  const foreign = fields.filter(it => it.isForeign && rightOf(card as Card, it) !== others);
  const wordsOf = (access: string) => RIGHTS.filter(it => it[0] === access).map(it => t(it[1], it[2]))[0] ?? access;
  const accesses = new Set([...RIGHTS.map(it => it[0] as string), ...rules.map(it => it.access)]);
  const parts = [...accesses].flatMap(access => {
    const named = rules.filter(it => it.access === access).flatMap(it => it.names);
    const value = [
      ...new Set([...named, ...foreign.filter(it => rightOf(card as Card, it) === access).map(it => it.path)]),
    ].filter(it => it !== '*');
    const onChange = (next: string[]) => {
      const changed = fields.filter(it => value.includes(it.path) !== next.includes(it.path));
      sheet.write(copy =>
        changed.forEach(it => setRight(copy, it, (next.includes(it.path) ? access : others) as Right)),
      );
    };
    const labelOf = (path: string) => fields.find(it => it.path === path)?.label ?? path;
    const names = Several({
      label: wordsOf(access),
      value,
      onChange,
      nameOf: labelOf,
      options: () => fieldOptions(process),
    });
    return value.length ? [[wordsOf(access), t(' ', ''), names, t(', ', '，')]] : [];
  });
  const rest = parts.length
    ? t(`and ${wordsOf(others)} the rest`, `其余${wordsOf(others)}`)
    : t(`${wordsOf(others)} all fields`, `所有字段都${wordsOf(others)}`);
  const title = t('Form', '表单');
  return {
    title,
    leadsToForm: true,
    lines: [{ topic: title, isUsual: !rules.length, says: [t('They ', ''), parts, rest] }],
  };
}
