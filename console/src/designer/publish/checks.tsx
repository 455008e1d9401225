// What is checked before a publication. The server checks all of it again; this says it early, and in words.

import type { ComponentChildren } from 'preact';
import { Icon } from '../../kit/icons';
import { Refusal } from '../../kit/parts';
import { count, t } from '../../words';
import { cases, checked, checkRefusal } from '../draft';
import { FindingLine, findings, findingsAndRemarks } from '../findings';
import { CaseLine, useCaseResults, verdictOf } from '../trial/cases';
import { DeletedSteps } from '../trial/keep';

type Results = ReturnType<typeof useCaseResults>;

/** Why the draft can't be published, as far as the checks know. */
export function obstacleOf(results: Results) {
  if (findings.value.some(it => it.isError)) return t('Fix the errors first', '请先改正错误');
  if (findings.value.some(it => it.isNobody)) return t('A step finds nobody', '有环节找不到人');
  if (!results.isStale && results.data?.some(it => !it.holds)) return t('A test case fails', '有测试用例未通过');
}

function Tick({ tone, children }: { tone: 'ma' | 'ci' | 'f'; children: ComponentChildren }) {
  return (
    <div class="tick">
      <span class={tone}>
        <Icon name={tone === 'ma' ? 'check' : tone === 'ci' ? 'alert' : 'dash'} />
      </span>
      <div class="grow">{children}</div>
    </div>
  );
}

function Cases({ results: { data, problem, isStale } }: { results: Results }) {
  const all = cases.value.length;
  if (!all) return <Tick tone="f">{t('There are no test cases yet', '还没有测试用例')}</Tick>;
  if (problem && !problem.isOpen) return <Refusal problem={problem} />;
  if (!data || isStale) return <Tick tone="f">{t('Running the test cases …', '正在运行测试用例…')}</Tick>;
  const failing = data.filter(it => !it.holds).length;
  return (
    <Tick tone={failing ? 'ci' : 'ma'}>
      {failing
        ? t(
            `${failing} of ${count(all, 'case')} ${failing > 1 ? 'fail' : 'fails'}`,
            `${all}个测试用例中${failing}个未通过`,
          )
        : t(all > 1 ? `All ${all} test cases pass` : 'The test case passes', `${all}个测试用例都符合预期`)}
      {data
        .filter(it => verdictOf(it)[0] !== 'ma')
        .map(it => (
          <CaseLine name={it.name} result={it} />
        ))}
      <DeletedSteps />
    </Tick>
  );
}

export function Checks({ results }: { results: Results }) {
  const isTaken = !findings.value.some(it => it.isError);
  return (
    <section class="set" aria-label={t('Checked', '已检查')}>
      <h2>{t('Checked', '已检查')}</h2>
      {!checked.value && (
        <Tick tone="f">
          {checkRefusal.value
            ? t('It could not be checked here', '这里无法检查')
            : t('The engine is checking …', '引擎正在检查…')}
        </Tick>
      )}
      {checked.value && isTaken && (
        <>
          <Tick tone="ma">{t('The file has no errors', '文件没有错误')}</Tick>
          <Cases results={results} />
          {!findingsAndRemarks.value.some(it => it.isNobody || it.isAboutPeople) && (
            <Tick tone="ma">
              {checked.value.people.some(it => it.deciders?.depends_on)
                ? t('Every step whose people are known finds somebody today', '能确定人选的环节今天都找得到人')
                : t('Every step finds somebody today', '每一步今天都找得到人')}
            </Tick>
          )}
        </>
      )}
      {findingsAndRemarks.value.map(it => (
        <FindingLine finding={it} />
      ))}
    </section>
  );
}
