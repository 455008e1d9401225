// The tabs of an approval beside its form, and the sheet that is printed.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { command, problemOf, type Problem } from '../api/client';
import { outcomeWords } from '../api/explain';
import { nameOf, type Definition } from '../api/known';
import { asMe } from '../api/session';
import { useUnsent } from '../api/unsent';
import { Diagram, statesOf } from '../diagram/diagram';
import { fieldsOf, isEmpty, valueOf, type Attachment } from '../form/fields';
import { addressOf, Files, uploads } from '../form/files';
import { Form } from '../form/form';
import { Face, Refusal } from '../kit/parts';
import { clock, date, joined, t, when } from '../words';
import { deedsOf, type Case } from './case';
import { actorOf, didWords, saidOf, Tally } from './timeline';

interface Props {
  of: Case;
  definition: Definition;
}

export function Way({ of: { graph, standing }, definition }: Props) {
  const notes: Record<string, ComponentChildren> = {};
  for (const step of graph.way?.steps ?? []) if (step.people.length === 1) notes[step.node] = nameOf(step.people[0]);
  for (const { node, operators, votings, visits } of graph.nodes) {
    const people = votings.length ? votings[0].voices.flatMap(it => it.person ?? []) : operators;
    if (votings[0]?.voices.length > 1) notes[node] = <Tally voting={votings[0]} />;
    else if (people.length)
      notes[node] =
        joined(people.slice(0, 2).map(nameOf)) + (people.length > 2 ? ' …' : '') + (visits > 1 ? ` ×${visits}` : '');
  }
  return (
    <div class="drawn">
      <Diagram xml={definition.xml} process={definition.key} states={statesOf(graph, standing)} notes={notes} />
    </div>
  );
}

export const commentsOf = (of: Case) => of.trace.filter(it => it.kind === 'comment.added');

export function Comments({ of }: Props) {
  const { instance_key } = of.standing;
  const [text, setText] = useUnsent(`comment ${instance_key}`, '');
  const [attachments, setAttachments] = useUnsent<Attachment[]>(`attachments ${instance_key}`, []);
  const [problem, setProblem] = useState<Problem>();
  const [isBusy, setBusy] = useState(false);
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    try {
      await command('/v1/instances/{instance_key}/comments', {
        instance_key,
        text: text.trim() || undefined,
        attachments,
        ...asMe(),
      });
      (setText(() => ''), setAttachments(() => []), setProblem(undefined));
    } catch (error) {
      setProblem(problemOf(error));
    }
    setBusy(false);
  };
  const isReady = !isBusy && !uploads.value && Boolean(text.trim() || attachments.length);
  // Elsewhere on the page these keys decide.
  const sendByKey = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    if (isReady) submit(event);
  };
  return (
    <div class="page scroll talk">
      <ol class="time">
        {commentsOf(of).map(it => (
          <li>
            <Face id={it.operator} />
            <div class="row">
              <span class="strong">{actorOf(it)}</span>
              <time dateTime={it.at}>{when(it.at)}</time>
            </div>
            <div class="say">{it.message}</div>
            {it.attachments && <Files files={it.attachments} instance={instance_key} />}
          </li>
        ))}
      </ol>
      <form onSubmit={submit}>
        <textarea
          class="in"
          rows={3}
          aria-label={t('Comment', '留言')}
          placeholder={t(
            'Everybody who takes part can read it. It decides nothing.',
            '所有参与者都能看到，不影响审批结果。',
          )}
          value={text}
          onInput={({ currentTarget: { value } }) => setText(() => value)}
          onKeyDown={sendByKey}
        />
        <Files label={t('Attachments', '附件')} files={attachments} onChange={all => setAttachments(() => all)} />
        <Refusal problem={problem} />
        <button class="btn" disabled={!isReady}>
          {t('Send', '发送')}
        </button>
      </form>
    </div>
  );
}

export function RecordOfActs({ of, definition }: Props) {
  const told = new Map(deedsOf(of).map(it => [it.fact.sequence, it.fact]));
  const facts = of.trace.flatMap(
    it => told.get(it.sequence) ?? (it.kind !== 'task.completed' && didWords(it, definition) ? it : []),
  );
  return (
    <div class="scroll grow" tabIndex={0} role="region" aria-label={t('Record', '操作记录')}>
      <table class="record">
        <thead>
          <tr>
            <th>{t('When', '时间')}</th>
            <th>{t('Who', '操作人')}</th>
            <th>{t('What', '操作')}</th>
            <th>{t('Opinion', '意见')}</th>
          </tr>
        </thead>
        <tbody>
          {facts.map(it => (
            <tr>
              <td class="q">{when(it.at)}</td>
              <td>{actorOf(it)}</td>
              <td>{didWords(it, definition)}</td>
              <td class="q">{saidOf(it)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** The approval on paper. Only a printer sees it. */
export function Sheet({ of, definition }: Props) {
  const { standing, variables } = of;
  const fields = fieldsOf(definition.form, variables).filter(it => !isEmpty(valueOf(variables, it.name)));
  return (
    <article class="sheet">
      <p class="q">
        {definition.name} · {standing.business_key ?? standing.instance_key} ·{' '}
        {outcomeWords(standing.outcome?.class)[0]}
      </p>
      <h1 class="lead">{of.title ?? definition.name}</h1>
      <Form fields={fields} values={variables} />
      <table class="record">
        <thead>
          <tr>
            <th>{t('When', '时间')}</th>
            <th>{t('Who', '操作人')}</th>
            <th>{t('What', '操作')}</th>
            <th>{t('Opinion and signature', '意见与签名')}</th>
          </tr>
        </thead>
        <tbody>
          {deedsOf(of).map(({ fact, isUndone, signature }) => (
            <tr class={isUndone ? 'f' : ''}>
              <td>
                {date(fact.at)} {clock(fact.at)}
              </td>
              <td>{actorOf(fact)}</td>
              <td>
                {didWords(fact, definition)}
                {isUndone && t(' (no longer counts)', '（不再计入）')}
              </td>
              <td>
                {saidOf(fact)}
                {signature &&
                  (signature.reference.startsWith('file:') ? (
                    <img
                      alt={t('Signature', '签名')}
                      src={addressOf({ name: 'signature.png', reference: signature.reference }, standing.instance_key)}
                    />
                  ) : (
                    <p class="mono">{signature.reference}</p>
                  ))}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </article>
  );
}
