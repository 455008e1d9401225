// What is deployed. Processes and decisions are read in the same form.

import { get, ownChanges, pages } from '../api/client';
import { useLoad } from '../api/live';
import { may } from '../api/session';

export interface Named {
  key: string;
  isDecision: boolean;
}

export interface Deployed extends Named {
  version: number;
  name: string | null;
  resource: string;
  deployed_at: string;
  switched_off?: boolean;
}

const ENTRIES_MAX = 10_000;
/** The stream of changes tells nothing of deployments. */
export const REFRESH_MS = 15_000;

export const pathOf = ({ key, isDecision }: Named) =>
  `/definitions/${encodeURIComponent(key)}${isDecision ? '?kind=decision' : ''}`;

export const isSame = (a: Named, b?: Named) => a.key === b?.key && a.isDecision === b.isDecision;

async function processes(definition_key?: string): Promise<Deployed[]> {
  const { items } = await pages(
    page => get('/v1/definitions', { ...page, definition_key }),
    it => it.definitions,
    ENTRIES_MAX,
  );
  return items.map(it => ({ ...it, isDecision: false }));
}

async function decisions(decision_id?: string): Promise<Deployed[]> {
  const { items } = await pages(
    page => get('/v1/decisions', { ...page, decision_id }),
    it => it.decisions,
    ENTRIES_MAX,
  );
  return items.map(it => ({ ...it, key: it.id, isDecision: true }));
}

/** The newest version of everything. */
export function useShelf() {
  const load = async () => (await Promise.all([processes(), may('deploy') || seesAll() ? decisions() : []])).flat();
  return useLoad(load, [ownChanges.value], { everyMs: REFRESH_MS, keeps: true });
}

/** Decisions belong to no definition, so a right for one definition does not show them. */
const seesAll = () => may('see', ' ');

/** All versions, newest first. */
export const useVersions = (of: Deployed) =>
  useLoad(() => (of.isDecision ? decisions : processes)(of.key), [of.key, of.isDecision, of.version]);

/** The file of a version, or of the newest. */
export async function fileOf({ key, isDecision }: Named, version?: number) {
  const reply = isDecision
    ? await get('/v1/decisions/{decision_id}', { decision_id: key, version })
    : await get('/v1/definitions/{definition_key}', { definition_key: key, version });
  return reply.xml;
}

/** The file of a version; nothing without one. */
export const useFile = (of: Named | undefined, version?: number) =>
  useLoad(() => (of && version ? fileOf(of, version) : null), [of?.key, of?.isDecision, version]);

/** The running instances by version; nothing for those who may not know. */
export function useCounts({ key, isDecision }: Named, isLive: boolean) {
  const load = () =>
    isDecision || !may('see', key) ? null : get('/v1/definitions/{definition_key}/counts', { definition_key: key });
  return useLoad(
    load,
    [key, isDecision, isLive],
    isLive ? { live: true, keeps: true } : { everyMs: REFRESH_MS, keeps: true },
  ).data;
}
