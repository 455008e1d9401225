// The rules of a process as sentences, and whether a step pays.

import type { Choice } from '../../kit/parts';
import { ALSO_PAYS, editableRule, EMPTY, GOES_FREE, namesWord, offers, standInWords } from '../../rules/editor';
import type { Change } from '../../rules/editor';
import { namesPeople, ruleSentence, type RequestRule } from '../../rules/sentence';
import { t } from '../../words';
import { wordsOfCondition } from '../condition';
import type { Attributes, Card, Process } from '../file/cards';
import { useCompanyRules } from '../proof/company-rules';
import { RuleVerdict } from '../proof/verdict';
import { say, Typed } from '../sentence';
import { fieldChooser, subjectsOf } from './names';
import { isTrue, listOf, oneOf, rare, rareList } from './sheet';
import type { Line, Section, Sheet, Spot, Wanted } from './sheet';

const RULE = 'quorate:rule';
const PAYS = 'quorate:pays';
const PAYS_FOR = 'quorate:paysFor';
const PAYS_PART = 'quorate:paysPart';

/** A rule reads no decision. */
const askable = (process: Process) => subjectsOf(process).filter(it => !/^decisions?(\.|$)/.test(it.name));

function ruleAt(spot: Spot): RequestRule {
  const list = (name: string) => listOf(spot.get(name));
  return {
    ...EMPTY,
    id: spot.get('id'),
    kind: spot.get('kind'),
    when: spot.get('when').replace(/^=\s*/, '') || null,
    roles: list('roles'),
    groups: list('groups'),
    people: list('people'),
    stand_ins: isTrue(spot.get('standIns')),
    count: +spot.get('count'),
    payments: list('payments'),
    free: list('free'),
  };
}

/** What is empty stands for no attribute. */
function attributesOf(rule: Partial<RequestRule>): Wanted {
  const written = Object.entries(rule).map(([name, value]) => {
    const text = Array.isArray(value) ? value.join(', ') : value ? String(value) : '';
    return [name === 'stand_ins' ? 'standIns' : name, text ? (name === 'when' ? `= ${text}` : text) : undefined];
  });
  return Object.fromEntries(written);
}

export function ruleSection(sheet: Sheet): Section {
  const [title, fields, spots] = [t('Rules', '规则'), askable(sheet.process), sheet.rules(RULE)];
  const lines = spots.flatMap((spot): (Line | false)[] => {
    const rule = ruleAt(spot);
    const change: Change = it => spot.set(attributesOf(it));
    const topic = t(`Rule ${rule.id}`, `规则 ${rule.id}`);
    const listed = (list: 'payments' | 'free', words: [string, string], label: string) =>
      rule[list].length > 0 && {
        topic: `${topic}: ${label}`,
        says: say(...words, namesWord(rule, list, label, change)),
      };
    return [
      {
        topic,
        says: [editableRule(rule, fields, change), <RuleVerdict id={rule.id} />],
        acts: [
          namesPeople(rule) && [standInWords(rule), () => change({ stand_ins: !rule.stand_ins })],
          [t('Remove this rule', '删除这条规则'), spot.remove],
        ],
      },
      listed('payments', ALSO_PAYS, t('Payments', '付款')),
      listed('free', GOES_FREE, t('Free work', '可先发出')),
    ];
  });
  const add = (rule: RequestRule) =>
    sheet.add(RULE, Object.fromEntries(Object.entries(attributesOf(rule)).filter(it => it[1])) as Attributes);
  const taken = spots.map(it => it.get('id'));
  const none = t('None yet. A rule holds whatever the cards say.', '还没有规则。不论流程怎么画，规则都必须满足。');
  return {
    title,
    lines: spots.length ? lines : [{ topic: title, says: none, isUsual: true }],
    adds: offers(fields, taken).map(([words, rule]): Choice => [words, () => add(rule)]),
    below: 'rules',
  };
}

/** Nobody changes the rules of the company here. */
export function CompanyRules({ process }: { process: Process }) {
  const own = useCompanyRules(process.id);
  if (!own?.length) return null;
  return (
    <div class="company-rules">
      <a class="az" href="/rules">
        {t('Rules of the company', '公司规则')}
      </a>
      {own.map(rule => (
        <p class="q">
          {ruleSentence(rule, it => wordsOfCondition(`= ${it}`, askable(process)))}
          <RuleVerdict id={rule.id} isOfCompany />
        </p>
      ))}
    </div>
  );
}

/** A person's task pays only if the file says so. Work that goes out may pay unless the file says that it doesn't. */
export function paymentSections({ own, card, process }: Sheet): Section[] {
  const { kind } = card as Card;
  if (!['ask', 'auto', 'send', 'call'].includes(kind) && !own.has(PAYS)) return [];
  const goesOut = kind === 'auto' || kind === 'send';
  const title = t('Payment', '付款');
  // Only a step that pays has instalments or a part.
  const noPurpose = { [PAYS_FOR]: undefined, [PAYS_PART]: undefined };
  const spot: Spot = { ...own, set: it => own.set(it[PAYS] === 'true' ? it : { ...it, ...noPurpose }) };
  const word = oneOf(spot, PAYS, title, [
    goesOut
      ? ['', t('may pay, so it waits for the rules', '可能付款，须先满足规则')]
      : ['', t('does not pay', '不是付款')],
    ['true', t('pays, so it waits for the rules', '是付款，须先满足规则')],
    ...(goesOut || own.get(PAYS) === 'false'
      ? [['false', t('pays nothing, and need not wait', '不是付款，可以先执行')] as [string, string]]
      : []),
  ]);
  const lines: Line[] = [
    { topic: title, says: say('This step {0}', '这个环节{0}', word), isUsual: !own.get(PAYS), isRare: true },
  ];
  if (isTrue(own.get(PAYS)) || own.has(PAYS_FOR) || own.has(PAYS_PART)) {
    const fields = { ...fieldChooser(process), none: t('request', '申请') };
    const part = (label: string) =>
      Typed({
        label,
        none: t('whole amount', '全部款项'),
        value: own.get(PAYS_PART),
        onChange: it => own.set({ [PAYS_PART]: it.trim() || undefined }),
      });
    lines.push(
      rare(own, PAYS_PART, t('Part', '款项'), ['It pays the {0}', '支付的是{0}'], part),
      rareList(own, PAYS_FOR, t('Instalments', '分期付款'), ['It pays once for each {0}', '每个{0}只付款一次'], fields),
    );
  }
  return [{ title, lines }];
}
