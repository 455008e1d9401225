// Says a finding about a file in the reader's language, from its rule and its fields.

import type { Problem, Schema } from '../api/client';
import { explain } from '../api/explain';
import { Note, Original } from '../kit/parts';
import { isChinese, joined, number, t } from '../words';
import { ENTRIES, fieldName } from './entries';
import { MODELS } from './models';

type Finding = Schema['Finding'];

const [FINDINGS_MAX, LINES_MAX] = [20, 3];

const sentence = (words: string) =>
  words.replace(/^[a-z]+(?= )/, it => it[0].toUpperCase() + it.slice(1)).replace(/[^.?]$/, '$&.');

const isOfDirectory = (finding: Finding) => finding.rule.startsWith('directory-');

/** The server's own words. For people, its hint names a file of the manual or an option of the API. */
export const originalOf = (it: Finding) =>
  [it.message, !isOfDirectory(it) && it.hint].flatMap(part => (part ? sentence(part) : [])).join(' ');

function chineseOf({ rule, detail, names, count }: Finding): string | undefined {
  if (rule === 'directory-too-large') return '人员或部门的数量将超过上限，请先删除已离职的人员。';
  if (rule !== 'directory-entry') return MODELS[rule]?.replace('{}', () => (names[0] ? `“${names[0]}”` : ''));
  const parts = { ...names, field: fieldName(names[0]), rest: joined(names.slice(2)), n: String(count) };
  return ENTRIES[detail ?? '']?.replace(/\{(\w+)\}/g, (_, name: 'field') => parts[name]);
}

/** What is wrong, and what to do. Code is in backticks. A rule of a newer server stays in English. */
export function findingWords(finding: Finding) {
  const affected = number(finding.count ?? 0);
  if (finding.rule === 'directory-removes-many')
    return t(
      `${originalOf(finding)} Complete the file, or allow ${affected} removals.`,
      `将有${affected}项被删除，或失去上级、用户组等内容，超过了十分之一。请补全文件，或把允许删除的数量设为${affected}。`,
    );
  return (isChinese && chineseOf(finding)) || originalOf(finding);
}

export const withCode = (words: string) =>
  words.split(/`([^`]*)`/).map((it, at) => (at % 2 ? <code class="mono">{it}</code> : it));

/** The lines of some findings, with their sheet if a workbook has several. */
function placeOf(same: Finding[]) {
  const [lines, more] = [joined(same.slice(0, LINES_MAX).map(it => String(it.line))), same.length - LINES_MAX];
  const sheet = /\[([^[]*)\]$/.exec(same[0].resource)?.[1];
  return t(
    `${sheet ? `${sheet}, line` : 'Line'}${same.length > 1 ? 's' : ''} ${lines}${more > 0 ? ` and ${more} more` : ''}: `,
    `${sheet ? `“${sheet}”` : ''}第${lines}行${more > 0 ? `等${same.length}行` : ''}：`,
  );
}

/** A refusal with its findings. What is wrong in many lines is said once. */
export function FindingList({ problem }: { problem: Problem }) {
  const byWords = new Map<string, Finding[]>();
  for (const it of problem.body.findings ?? []) {
    const key = it.resource + findingWords(it);
    byWords.set(key, [...(byWords.get(key) ?? []), it]);
  }
  const all = [...byWords.values()];
  const [shown, rest] = [all.slice(0, FINDINGS_MAX), all.slice(FINDINGS_MAX).flat().length];
  return (
    <Note tone="ci">
      {isChinese && <p>{explain(problem)}</p>}
      {shown.map(same => (
        <p>
          {same[0].resource && same[0].line > 0 && <b>{placeOf(same)}</b>}
          {withCode(findingWords(same[0]))}
        </p>
      ))}
      {rest > 0 && <p>{t(`And ${rest} more.`, `另有${rest}处。`)}</p>}
      {isChinese && <Original text={shown.map(same => originalOf(same[0])).join('\n')} />}
    </Note>
  );
}
