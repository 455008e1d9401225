// What differs between the forms of two versions, field by field.

import { isSame } from '../../kit/same';
import { joined, t } from '../../words';
import { titleOf } from '../board';
import { conditionWords } from '../describe';
import type { Process } from '../file/cards';
import { staying } from '../file/outline';
import { fieldsOf, isOn, rightOf, withColumns, type Field } from '../form/fields';
import { KINDS } from '../form/guess';
import { differing, REMOVED, type Entry, type Line } from './changes';

const TOPICS: Record<string, string> = {
  label: t('Name', '名称'),
  help: t('Help', '提示'),
  section: t('Section', '分组'),
  default: t('Default', '默认值'),
  currency: t('Currency', '币种'),
  capitals: t('Chinese capitals', '大写金额'),
  unit: t('Unit', '最小单位'),
  everyDay: t('Every day counts', '按自然日计算'),
  hours: t('Hours that count', '计时时段'),
  endpoint: t('Endpoint', '接口'),
  process: t('Process', '可关联的流程'),
  approved: t('Only approved ones', '仅限已通过'),
  print: t('Is printed', '打印时显示'),
  check: t('Validation', '校验'),
  message: t('Error message', '校验不通过时'),
  calculate: t('Calculated', '计算'),
  show: t('Appears if', '显示条件'),
};
const VALUES: Record<string, string> = {
  true: t('yes', '是'),
  false: t('no', '否'),
  days: t('days', '天'),
  halfdays: t('half days', '半天'),
  hours: t('hours', '小时'),
};
const SWITCHES = ['capitals', 'unit', 'everyDay', 'approved', 'print'];
/** These are said in another way than as a value. */
const SAID = ['name', 'type', 'required', 'later', 'multiple', 'options', 'columns'];

export function formChanges(before: Process, after: Process): Entry[] {
  const [old, now] = [before, after].map(it => new Map(withColumns(fieldsOf(it)).map(it => [it.path, it])));
  const stays = staying([...old.keys()], [...now.keys()]);
  const paths = [...now.keys()];
  const at = after.steps[0]?.id;
  return [...new Set([...paths, ...old.keys()])].flatMap((path): Entry[] => {
    const [was, is] = [old.get(path), now.get(path)];
    const { label, table } = (is ?? was)!;
    // A table that comes or goes takes its columns along.
    if ((table && !(old.has(table) && now.has(table))) || (stays.has(path) && isSame(was, is))) return [];
    const head = { at, area: 'form' as const, title: table ? `${now.get(table)!.label} · ${label}` : label };
    if (!is) return [{ ...head, state: 'removed', lines: REMOVED }];
    if (!was) return [{ ...head, state: 'new', lines: aboutNewField(after, is) }];
    const earlier = now.get(paths[paths.indexOf(path) - 1])?.label;
    const place = earlier ? t(`Moved after “${earlier}”`, `移到“${earlier}”之后`) : t('Moved to the top', '移到最前面');
    const [from, to] = [saidOf(before, was), saidOf(after, is)];
    const lines = [...new Set([...to.keys(), ...from.keys()])].map(topic => ({
      topic,
      before: from.get(topic),
      after: to.get(topic),
    }));
    return [
      { ...head, state: 'changed', lines: [...differing(lines), ...(stays.has(path) ? [] : [{ after: place }])] },
    ];
  });
}

function aboutNewField(process: Process, field: Field): Line[] {
  const writers = [...process.cards.values()]
    .filter(it => ['start', 'ask'].includes(it.kind) && ['write', 'required'].includes(rightOf(it, field)))
    .map(it => (it.kind === 'start' ? t('the initiator', '发起人') : `“${titleOf(it)}”`));
  const words =
    writers.length && !field.attributes.calculate
      ? t(`New field, filled in by ${joined(writers)}`, `新增字段，${joined(writers)}填写`)
      : t('New field', '新增字段');
  const said = [...saidOf(process, field)].filter(it => it[1] && it[0] !== TOPICS.label && it[0] !== STARTER);
  const columns = field.columns.length ? [[t('Columns', '列'), joined(field.columns.map(it => it.label))]] : [];
  return [{ after: words }, ...[...said, ...columns].map(([topic, after]) => ({ topic, after }))];
}

const STARTER = t('At the start', '发起时');

/** Everything that is set at a field, by its topic. */
function saidOf(process: Process, field: Field) {
  const several = isOn(field, 'multiple') ? t(', several', '，多个') : '';
  const start = isOn(field, 'later') ? t('not asked for', '不填写') : t('asked for', '填写');
  const said = new Map([
    [
      t('Type', '类型'),
      (KINDS[field.type] ?? field.type) + several + (isOn(field, 'required') ? t(', required', '，必填') : ''),
    ],
    [STARTER, start],
    [
      t('Options', '选项'),
      joined(field.options.map(it => (it.label === it.value ? it.label : `${it.label} (${it.value})`))),
    ],
  ]);
  for (const [name, value] of Object.entries(field.attributes)) {
    const words = ['check', 'show'].includes(name)
      ? conditionWords(value, process)
      : (SWITCHES.includes(name) && VALUES[value]) || value;
    if (!SAID.includes(name)) said.set(TOPICS[name] ?? name, words);
  }
  return said;
}
