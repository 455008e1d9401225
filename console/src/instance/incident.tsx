// An incident: its cause, the attempts before it, and the ways to mend it.

import { useState } from 'preact/hooks';
import { get, problemOf, type Problem, type Schema, type Variables } from '../api/client';
import { definitionOf } from '../api/known';
import { useLoad } from '../api/live';
import { may } from '../api/session';
import { causeOf } from '../api/troubles';
import { partsOf } from '../diagram/model';
import { Asking, Entry, textIn } from '../kit/asking';
import { closeDialog, Dialog, openDialog, toast, toastProblem } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { useKeys } from '../kit/keys';
import { lacksApproval, NOT_EARNED, Owed } from '../kit/owed';
import { Original, Refusal } from '../kit/parts';
import { RULE_BROKEN } from '../rules/standing';
import { capital, clockWithSeconds, count, duration, isChinese, number, since, t } from '../words';
import { Move, targetsOf } from './acts';
import { attemptsOf, type Seen } from './facts';
import { GiveTo } from './give';
import { mend, order } from './mend';
import { RuleStop } from './rule-stop';
import { NOT_RIGHT, useChanges, useFresh, type Instance } from './variables';

type Incident = Schema['Incident'];

const ATTEMPTS_SHOWN_MAX = 5;

/** Says what has come of a retry. */
function tell({ again }: { again?: Incident }, done = t('Retried.', '已重试。')) {
  const words = again && t(`It has stopped again: ${causeOf(again.code)}.`, `再次出现异常：${causeOf(again.code)}。`);
  toast(words ? { words, isBad: true, more: <Original text={again.message} /> } : { words: done });
}

/** The cause in the reader's language. The server's message has the particulars, and operators need them. */
const Cause = ({ incident: { code, message } }: { incident: Incident }) => (
  <div class="cause">
    {capital(causeOf(code))}
    <Original text={`${code}: ${message}`} isOpen={!isChinese} />
  </div>
);

function ChangeAndTry({ opened, incident }: { opened: Instance; incident: Incident }) {
  const { fields, changes } = useChanges(useFresh(opened), incident.message);
  const [skip, setSkip] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  const tryOut = () => (changes ? order(incident, { variables: changes, skip, dry_run: true }) : null);
  const dry = useLoad(tryOut, [changes, skip], { delayMs: 150, live: opened.standing.instance_key });
  const result = changes ? dry.data : undefined;
  const title = t('Change data and try', '修改变量后重试');
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    try {
      tell(
        await mend(opened.standing.instance_key, incident, { variables: changes!, skip }),
        skip ? t('The step was skipped.', '已跳过。') : undefined,
      );
      closeDialog();
    } catch (error) {
      setProblem(problemOf(error));
    }
    setBusy(false);
  };
  return (
    <Dialog title={title} class="halves">
      <form onSubmit={submit}>
        <div class="asks">
          <h2>{title}</h2>
          <Cause incident={incident} />
          {fields}
          <label class="who">
            <input type="checkbox" checked={skip} onChange={it => setSkip(it.currentTarget.checked)} />
            {t('Leave the failed step out', '跳过失败的这一步')}
          </label>
        </div>
        <div class="effect">
          <div class="strong">{t('What this does', '操作影响')}</div>
          <div class="effects" aria-live="polite">
            {changes ? <Changes changes={changes} before={opened.variables} /> : <p class="q">{NOT_RIGHT}</p>}
            {result && (
              <div>
                <h3>{skip ? t('The step is left out', '跳过这一步') : t('The step is tried again', '重试这一步')}</h3>
                <Original text={result.message} isOpen />
              </div>
            )}
            <Refusal problem={problem ?? dry.problem} withCode />
          </div>
          <div class="btns">
            <button type="button" class="btn" onClick={closeDialog}>
              {t('Cancel', '取消')}
            </button>
            <button class="btn go" disabled={isBusy || !result}>
              {skip ? t('Leave it out', '跳过') : t('Try again', '重试')}
            </button>
          </div>
        </div>
      </form>
    </Dialog>
  );
}

/** The debts, and the engine's own words. Those are open unless asking again is all there is to do. */
const Missing = ({ standing, incident }: { standing: Schema['Standing']; incident: Incident }) => (
  <div>
    {standing.owed.length > 0 && <Owed debts={standing.owed} definition={definitionOf(standing)} />}
    <Original text={incident.message} isOpen={!standing.owed.length || standing.owed.some(it => it.needs_move)} />
  </div>
);

function Waive({ opened, incident }: { opened: Instance; incident: Incident }) {
  const { standing } = useFresh(opened);
  const name = definitionOf(standing)?.nameOf(incident.node) ?? incident.node;
  const mayPayAgain = !lacksApproval(standing) || standing.owed.some(it => it.kind === 'payment');
  const waive = async (fields: FormData) => {
    await order(incident, { skip: true, reason: textIn(fields, 'reason') });
    return t('It is waived.', '已免除。');
  };
  return (
    <Asking title={t('Waive', '免除')} confirm={t('Waive and go on', '免除并继续')} destroys act={waive}>
      {lacksApproval(standing) && (
        <p class="q">
          {t(
            'The request goes on as approved, although this is missing. The record names you.',
            '虽然缺少下列审批，申请仍会按已通过继续。操作记录会写明由你免除。',
          )}
        </p>
      )}
      {mayPayAgain && (
        <p class="q">
          {t(
            `The request goes on with “${name}”. If that pays, it pays now, even if it has paid before. The record names you.`,
            `申请将从“${name}”继续。如果这一步是付款，即使之前付过也会再付。操作记录会写明由你免除。`,
          )}
        </p>
      )}
      <Missing standing={standing} incident={incident} />
      <Entry label={t('Reason', '原因')} name="reason" required />
    </Asking>
  );
}

/** Proposes the node that is owed, if it is one that a request can be moved to. */
function MoveBack({ opened, node }: { opened: Instance; node: string }) {
  const parts = partsOf(definitionOf(opened.standing)?.xml ?? '', opened.standing.definition_key);
  return <Move act="move" opened={opened} parts={parts} to={targetsOf(parts).includes(node) ? node : ''} />;
}

function Changes({ changes, before }: { changes: Variables; before: Variables }) {
  if (!Object.keys(changes).length) return null;
  return (
    <div>
      <h3>{t('Changes', '修改')}</h3>
      {Object.entries(changes).map(([name, value]) => (
        <p class="mono cut">
          {name}: <span class="q">{JSON.stringify(before[name] ?? null)} →</span> {JSON.stringify(value)}
        </p>
      ))}
    </div>
  );
}

/** How many other incidents have this cause, with the way to them. */
function SameCause({ incident: { key, node, code }, definition_key }: { incident: Incident; definition_key: string }) {
  const load = async () => {
    const [own, { groups }] = await Promise.all([
      get('/v1/incidents', { key }),
      get('/v1/incident-groups', { definition_key, node, code }),
    ]);
    return groups.find(it => it.cause === own.incidents[0]?.cause);
  };
  const group = useLoad(load, [key], { live: true }).data;
  if (!group || group.count < 2) return null;
  const others = group.count - 1;
  return (
    <p class="same q">
      {t(
        `${count(others, 'other incident has', 'other incidents have')} the same cause`,
        `另有${number(others)}个异常原因相同`,
      )}
      <a class="az nw" href={`/operate/incidents?q=${encodeURIComponent(`cause:${group.cause}`)}`}>
        {t('Show all', '查看全部')}
      </a>
    </p>
  );
}

/** The `isFirst` one gets the key and the main button. */
export function IncidentCard({ incident, seen, isFirst }: { incident: Incident; seen: Seen; isFirst: boolean }) {
  const { standing } = seen;
  const [isBusy, setBusy] = useState(false);
  const attempts = attemptsOf(incident, seen.facts);
  const name = definitionOf(standing)?.nameOf(incident.node) ?? incident.node;
  const mayMend = may('administer', standing.definition_key);
  const why = standing.suspension ? t('Resume the instance first.', '请先恢复实例。') : undefined;
  const isUnearned = incident.code === NOT_EARNED;
  const hasNobody = incident.code === 'NO_PARTICIPANT';
  const toMove = isUnearned ? standing.owed.find(it => it.needs_move && it.kind !== 'payment') : undefined;
  const isOwed = isUnearned && lacksApproval(standing);
  const asks = isOwed && !standing.owed.some(it => it.needs_move);
  const retry = asks ? t('Ask again', '重新审批') : isUnearned ? t('Check again', '重新核对') : t('Try again', '重试');
  const Otherwise = isUnearned ? Waive : ChangeAndTry;
  const again = async () => {
    if (isBusy || why) return;
    setBusy(true);
    await mend(standing.instance_key, incident).then(
      it => tell(it, asks ? t('It is asked again.', '已重新发起审批。') : undefined),
      toastProblem,
    );
    setBusy(false);
  };
  useKeys(isFirst && mayMend ? [['r', retry.toLowerCase(), again]] : []);
  if (incident.code === RULE_BROKEN)
    return (
      <RuleStop opened={seen} incident={incident}>
        <button class="btn" disabled={isBusy || Boolean(why)} title={why} onClick={again}>
          {t('Check again', '重新核对')}
        </button>
      </RuleStop>
    );
  const ago = duration(Math.max(0, since(incident.raised_at)));
  const times = attempts.length > 1 ? ` ${attempts.length} times` : '';
  return (
    <section class="trouble" aria-label={t('Incident', '异常')}>
      <div class="spread">
        <h2>
          {isOwed
            ? t('An approval is missing', '缺少审批')
            : attempts.length
              ? t(`${name} failed${times}`, `${name}失败${attempts.length}次`)
              : t(`${name} can’t go on`, `${name}无法继续`)}
        </h2>
        <span class="f nw">{t(`${ago} ago`, `${ago}前`)}</span>
      </div>
      {isUnearned ? <Missing standing={standing} incident={incident} /> : <Cause incident={incident} />}
      {attempts.length > 0 && (
        <ul class="attempts">
          {attempts.slice(-ATTEMPTS_SHOWN_MAX).map(it => (
            <li>
              <span class="ci">
                <Icon name="x" />
              </span>
              <span class="f">{clockWithSeconds(it.at)}</span>
              <span class="cut" title={it.message ?? ''}>
                {it.message}
              </span>
              <span class="f cut">{it.operator}</span>
            </li>
          ))}
        </ul>
      )}
      {mayMend && (
        <div class="btns">
          {hasNobody && (
            <button
              class={`btn ${isFirst ? 'go' : ''}`}
              disabled={Boolean(why)}
              title={why}
              onClick={() => openDialog(<GiveTo opened={seen} incident={incident} />)}
            >
              {t('Give it to …', '指定审批人…')}
            </button>
          )}
          {toMove && (
            <button
              class={`btn ${isFirst ? 'go' : ''}`}
              disabled={Boolean(why)}
              title={why}
              onClick={() => openDialog(<MoveBack opened={seen} node={toMove.node} />)}
            >
              {t('Move it back …', '移回审批…')}
            </button>
          )}
          <button
            class={`btn ${isFirst && !hasNobody && !toMove ? 'go' : ''}`}
            disabled={isBusy || Boolean(why)}
            title={why}
            onClick={again}
          >
            <Icon name="again" />
            {retry}
          </button>
          <button
            class="btn"
            disabled={Boolean(why)}
            title={why}
            onClick={() => openDialog(<Otherwise opened={seen} incident={incident} />)}
          >
            {isUnearned ? t('Waive …', '免除…') : t('Change data and try …', '修改变量后重试…')}
          </button>
        </div>
      )}
      {may('see', standing.definition_key) && (
        <SameCause incident={incident} definition_key={standing.definition_key} />
      )}
    </section>
  );
}
