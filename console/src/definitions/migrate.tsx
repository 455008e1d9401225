// Moves the running instances of one version to a newer one. A dry run says first which of them can go.

import { useMemo, useState } from 'preact/hooks';
import { command, get, ownChanges, Problem, problemOf, type Schema } from '../api/client';
import { explain } from '../api/explain';
import { useLoad } from '../api/live';
import { asAdmin } from '../api/session';
import { isNode, nameOrId, partsOf } from '../diagram/model';
import { closeDialog, Dialog } from '../kit/dialog';
import { Waived, waivedBy } from '../kit/effect';
import { Labelled, Note, OriginalOf, Quorum, Refusal, Waiting } from '../kit/parts';
import { count, number, t } from '../words';
import { useFile, type Named } from './shelf';

type Mapping = Record<string, string>;
type OrderReply = Schema['OrderReply'];

const [CELLS_MAX, REASONS_MAX, LINKS_MAX] = [200, 5, 3];
const WAIT_MS = 2000;

/** For each node that the new version lacks, a choice among the new nodes of its kind. */
function Counterparts({
  of,
  from,
  to,
  mapping,
  onChange,
}: {
  of: Named;
  from: number;
  to: number;
  mapping: Mapping;
  onChange(it: Mapping): void;
}) {
  const files = [useFile(of, from).data, useFile(of, to).data];
  const [old, now] = useMemo(() => files.map(it => partsOf(it ?? '', of.key)), files);
  const added = [...now.values()].filter(it => !old.has(it.id));
  const choice = (gone: Element) => {
    const fitting = added.filter(it => it.localName === gone.localName);
    if (!fitting.length || !old.size) return null;
    return (
      <Labelled label={t(`“${nameOrId(gone)}” becomes`, `“${nameOrId(gone)}”对应到`)}>
        <select
          class="in"
          value={mapping[gone.id] ?? ''}
          onChange={it => onChange({ ...mapping, [gone.id]: it.currentTarget.value })}
        >
          <option value="">{t('Nothing', '无对应节点')}</option>
          {fitting.map(it => (
            <option value={it.id}>{nameOrId(it)}</option>
          ))}
        </select>
      </Labelled>
    );
  };
  return <>{[...old.values()].filter(it => isNode(it) && !now.has(it.id)).map(choice)}</>;
}

const Links = ({ to }: { to: Schema['OrderResult'][] }) => (
  <p class="who">
    {to.slice(0, LINKS_MAX).map(({ instance_key }) => (
      <a class="az" href={`/operate/instances/${instance_key}`} onClick={closeDialog}>
        {instance_key}
      </a>
    ))}
    {to.length > LINKS_MAX && t(`and ${number(to.length - LINKS_MAX)} more`, `另有${number(to.length - LINKS_MAX)}个`)}
  </p>
);

function Refused({ result }: { result: Schema['OrderResult'] }) {
  const problem = new Problem({ code: result.refusal!, detail: result.message }, '/v1/orders/migrate');
  return (
    <>
      {explain(problem)}
      <OriginalOf problem={problem} />
    </>
  );
}

function Results({ reply: { order, results, truncated }, nameOf }: { reply: OrderReply; nameOf(id: string): string }) {
  const waiving = results.filter(it => waivedBy(it.warnings).length);
  const failures = results.filter(it => it.refusal);
  // A dry run tries only one page, and its order has no numbers.
  const isDry = order!.state === 'dry_run';
  const [items, refused] = isDry ? [results.length, failures.length] : [order!.items, order!.refused];
  const words = isDry
    ? t(
        `${number(items - refused)} of ${count(items, 'instance')} can move`,
        `${number(items)}个实例中有${number(items - refused)}个可以迁移`,
      )
    : t(
        `${number(order!.done)} of ${count(items, 'instance')} moved`,
        `${number(items)}个实例中已迁移${number(order!.done)}个`,
      );
  const others = results.filter(it => !it.refusal).map(it => (it.state === 'done' ? 'y' : '-'));
  const cells = [...failures.map(() => 'n'), ...others].slice(0, CELLS_MAX);
  const untried = number(order!.items - items);
  const reasons = [...new Set(failures.map(it => it.message))].slice(0, REASONS_MAX);
  return (
    <>
      <div>
        <h3>{words}</h3>
        <Quorum cells={cells.join('')} label={words} />
      </div>
      {isDry && waiving.length > 0 && (
        <Waived names={waivedBy(waiving.flatMap(it => it.warnings)).map(nameOf)}>
          <Links to={waiving} />
        </Waived>
      )}
      {isDry && truncated && (
        <p class="q">
          {t(
            `${untried} more were not tried. They move too, if they can.`,
            `另有${untried}个没有试算，能迁移的也会迁移。`,
          )}
        </p>
      )}
      {refused > 0 && (
        <h3>{t(`${count(refused, 'stays', 'stay')} on the old version`, `${number(refused)}个留在原版本`)}</h3>
      )}
      {reasons.map(reason => (
        <Note tone="ga" icon="alert">
          <Refused result={failures.find(it => it.message === reason)!} />
          <Links to={failures.filter(it => it.message === reason)} />
        </Note>
      ))}
    </>
  );
}

export function Migrate({ of, from }: { of: Named & { version: number }; from: number }) {
  const [to, setTo] = useState(of.version);
  const [mapping, setMapping] = useState<Mapping>({});
  const [reason, setReason] = useState('');
  const [placed, setPlaced] = useState<OrderReply>();
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  const pairs = Object.entries(mapping).flatMap(([old, now]) => (now ? [`${old}=${now}`] : []));
  const args = { definition_key: of.key, version: from, to_version: to, mapping: pairs, page_size: 1000, ...asAdmin() };
  const dry = useLoad(() => command('/v1/orders/migrate', { ...args, dry_run: true }), [args]);
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    try {
      let reply = await command('/v1/orders/migrate', {
        ...args,
        reason: reason.trim() || undefined,
        wait_ms: WAIT_MS,
      });
      for (setPlaced(reply); reply.order!.state === 'running'; setPlaced(reply)) {
        reply = await get('/v1/orders/{order_id}', { order_id: reply.order!.id!, wait_ms: WAIT_MS, page_size: 1000 });
      }
      ownChanges.value++;
    } catch (error) {
      setProblem(problemOf(error));
    }
    setBusy(false);
  };
  const [title, shown] = [t(`Move the instances of version ${from}`, `迁移第${from}版的实例`), placed ?? dry.data];
  const possible = dry.data ? dry.data.order!.items - dry.data.results.filter(it => it.refusal).length : 0;
  const files = [useFile(of, from).data, useFile(of, to).data];
  const parts = useMemo(() => new Map(files.flatMap(it => [...partsOf(it ?? '', of.key)])), files);
  const nameOf = (id: string) => (parts.has(id) ? nameOrId(parts.get(id)!) : id);
  const newer = Array.from({ length: of.version - from }, (_, at) => of.version - at);
  return (
    <Dialog title={title} class="halves migrate">
      <form onSubmit={submit}>
        <fieldset class="asks" disabled={isBusy || Boolean(placed)}>
          <h2>{title}</h2>
          <p class="q">
            {t(
              'Open tasks keep their people and votes. From there on, the new version decides.',
              '未完成的待办保留处理人和已投的票，之后按新版本流转。',
            )}
          </p>
          <Labelled label={t('To version', '迁移到版本')}>
            <select class="in" value={to} onChange={it => (setTo(+it.currentTarget.value), setMapping({}))}>
              {newer.map(it => (
                <option value={it}>{it}</option>
              ))}
            </select>
          </Labelled>
          <Counterparts {...{ of, from, to, mapping }} onChange={setMapping} />
          <Labelled label={t('Reason', '原因')}>
            <textarea class="in" rows={2} value={reason} onInput={it => setReason(it.currentTarget.value)} />
          </Labelled>
        </fieldset>
        <div class="effect">
          <div class="strong">{placed ? t('What was done', '结果') : t('What this does', '操作影响')}</div>
          <div class="effects" aria-live="polite">
            {shown ? <Results reply={shown} nameOf={nameOf} /> : !dry.problem && <Waiting of={{}} />}
            <Refusal problem={problem ?? dry.problem} withCode />
          </div>
          <div class="btns">
            <button type="button" class="btn" onClick={closeDialog}>
              {placed ? t('Close', '关闭') : t('Cancel', '取消')}
            </button>
            {!placed && (
              <button class="btn go" disabled={isBusy || !possible}>
                {t(`Move ${count(possible, 'instance')}`, `迁移${number(possible)}个实例`)}
              </button>
            )}
          </div>
        </div>
      </form>
    </Dialog>
  );
}
