// The comments on an approval. A person who is mentioned with `@` gets a copy, which tells them and lets them read it.

import { useRef, useState } from 'preact/hooks';
import { command, problemOf, type Problem } from '../api/client';
import { explain } from '../api/explain';
import { nameOf } from '../api/known';
import { asMe, session } from '../api/session';
import { useUnsent } from '../api/unsent';
import type { Attachment } from '../form/fields';
import { Files, uploads } from '../form/files';
import { toast } from '../kit/dialog';
import { Face, Refusal } from '../kit/parts';
import { Picker } from '../kit/picker';
import { joined, t, when } from '../words';
import { isCopy, traceOf, type Case } from './case';
import { actorOf } from './timeline';

export const commentsOf = (of: Case) => of.trace.filter(it => it.kind === 'comment.added');

/** Gives those who were not told. The engine sends a person one copy of the whole request, and one for each step. */
async function tell({ standing, trace }: Case, users: string[], text: string) {
  const { instance_key } = standing;
  const step = standing.current_nodes.find(it => it.waits_for.kind === 'task')?.node;
  let [untold, after] = [users, trace.at(-1)?.sequence];
  for (const node of step ? [undefined, step] : [undefined]) {
    if (!untold.length) break;
    await command('/v1/instances/{instance_key}/copies', { instance_key, users: untold, node, text, ...asMe() });
    const facts = await traceOf(instance_key, after);
    after = facts.at(-1)?.sequence ?? after;
    untold = untold.filter(id => !facts.some(it => isCopy(it) && it.people!.includes(id)));
  }
  return untold;
}

async function tellMentioned(of: Case, users: string[], text: string) {
  const namesOf = (ids: string[]) => joined(ids.map(nameOf));
  try {
    const names = namesOf(await tell(of, users, text));
    toast({
      words: names
        ? t(
            `${names} can read it, but had a copy already and got no new notification.`,
            `${names}已收到过抄送，可以查看，但不会再收到通知。`,
          )
        : t(`Notified: ${namesOf(users)}`, `已通知${namesOf(users)}`),
    });
  } catch (error) {
    const words = t(
      `The comment is sent, but ${namesOf(users)} could not be notified. `,
      `留言已发送，但没能通知${namesOf(users)}。`,
    );
    toast({ words: words + explain(problemOf(error)), isBad: true });
  }
}

interface Writing {
  text: string;
  onText(text: string): void;
  /** Not set if the person may not send copies. */
  onMention?(id: string): void;
  onSend(event: Event): void;
}

function CommentField({ text, onText, onMention, onSend }: Writing) {
  const field = useRef<HTMLTextAreaElement>(null);
  /** The place behind the `@` for which a person is being chosen. */
  const [at, setAt] = useState<number>();
  const onInput = ({ data, currentTarget }: InputEvent & { currentTarget: HTMLTextAreaElement }) => {
    const { value, selectionStart } = currentTarget;
    onText(value);
    // An address of a mailbox has a letter before its sign.
    if (onMention && data && /(^|[^\w.])[@＠]$/.test(value.slice(0, selectionStart))) setAt(selectionStart);
  };
  const resume = (now: string, caret: number) => {
    setAt(undefined);
    onText(now);
    field.current!.value = now;
    field.current!.focus();
    field.current!.setSelectionRange(caret, caret);
  };
  const choose = ([id]: string[]) => {
    const before = `${text.slice(0, at! - 1)}@${nameOf(id)} `;
    onMention!(id);
    resume(before + text.slice(at), before.length);
  };
  // Elsewhere on the page these keys decide.
  const sendByKey = (event: KeyboardEvent) => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) onSend(event);
  };
  const hint = onMention ? t(' Type @ to notify somebody.', '输入@可以通知他人。') : '';
  return (
    <>
      <textarea
        class="in"
        rows={3}
        ref={field}
        aria-label={t('Comment', '留言')}
        placeholder={
          t('Everybody who takes part can read it. It decides nothing.', '所有参与者都能看到，不影响审批结果。') + hint
        }
        value={text}
        onInput={onInput}
        onKeyDown={sendByKey}
      />
      {at !== undefined && (
        <Picker
          label={t('Whom to notify', '通知谁')}
          value={[]}
          except={[session.value.user]}
          onChange={choose}
          onLeave={isByKey => (isByKey ? resume(text, at) : setAt(undefined))}
        />
      )}
    </>
  );
}

function NewComment({ of }: { of: Case }) {
  const { instance_key } = of.standing;
  const [text, setText] = useUnsent(`comment ${instance_key}`, '');
  const [chosen, setChosen] = useUnsent<string[]>(`mentions ${instance_key}`, []);
  const [attachments, setAttachments] = useUnsent<Attachment[]>(`attachments ${instance_key}`, []);
  const [problem, setProblem] = useState<Problem>();
  const [isBusy, setBusy] = useState(false);
  const isReady = !isBusy && !uploads.value && Boolean(text.trim() || attachments.length);
  const mentioned = stillMentioned(chosen, text);
  const submit = async (event: Event) => {
    event.preventDefault();
    if (!isReady) return;
    setBusy(true);
    try {
      await command('/v1/instances/{instance_key}/comments', {
        instance_key,
        text: text.trim() || undefined,
        attachments,
        ...asMe(),
      });
      setText(() => '');
      setChosen(() => []);
      setAttachments(() => []);
      setProblem(undefined);
      if (mentioned.length) await tellMentioned(of, mentioned, text.trim());
    } catch (error) {
      setProblem(problemOf(error));
    }
    setBusy(false);
  };
  const onMention = of.allows.copy ? (id: string) => setChosen(() => [...mentioned, id]) : undefined;
  const names = joined(mentioned.map(nameOf));
  return (
    <form onSubmit={submit}>
      <CommentField text={text} onText={it => setText(() => it)} onMention={onMention} onSend={submit} />
      {names && (
        <p class="q">
          {t(`${names} will get a copy, and can then read this request.`, `将抄送给${names}，对方可以查看这份申请。`)}
        </p>
      )}
      <Files label={t('Attachments', '附件')} files={attachments} onChange={all => setAttachments(() => all)} />
      <Refusal problem={problem} />
      <button class="btn" disabled={!isReady}>
        {t('Send', '发送')}
      </button>
    </form>
  );
}

/** The chosen people whose name is still in the text. A longer name is not taken for one with which it begins. */
function stillMentioned(chosen: string[], text: string) {
  const longestFirst = [...new Set(chosen)].sort((a, b) => nameOf(b).length - nameOf(a).length);
  return longestFirst.filter(id => {
    const before = text;
    text = text.replace(`@${nameOf(id)}`, '');
    return text !== before;
  });
}

export function Comments({ of }: { of: Case }) {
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
            {it.attachments && <Files files={it.attachments} instance={of.standing.instance_key} />}
          </li>
        ))}
      </ol>
      <NewComment of={of} />
    </div>
  );
}
