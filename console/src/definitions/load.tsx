// How many instances of a version wait at each of its nodes, and how many have stopped there.

import type { ComponentChildren } from 'preact';
import { get, pages } from '../api/client';
import { useLoad } from '../api/live';
import { may } from '../api/session';
import { number, t } from '../words';
import { REFRESH_MS, type Named } from './shelf';

/** The server has no counts by node, so the page reads the instances. */
const COUNTED_MAX = 5000;

async function countsOf(definition_key: string, version: number) {
  const filter = { definition_key, version };
  const [instances, incidents] = await Promise.all([
    pages(
      page => get('/v1/instances', { ...filter, state: 'running', ...page }),
      it => it.instances,
      COUNTED_MAX,
    ),
    pages(
      page => get('/v1/incidents', { ...filter, ...page }),
      it => it.incidents,
      COUNTED_MAX,
    ),
  ]);
  const nodes = new Map<string, { all: Set<string>; stopped: Set<string> }>();
  const at = (node: string) => nodes.get(node) ?? nodes.set(node, { all: new Set(), stopped: new Set() }).get(node)!;
  for (const it of instances.items) it.nodes.forEach(node => at(node).all.add(it.key));
  for (const it of incidents.items) at(it.node).stopped.add(it.instance_key);
  const counts = [...nodes].map(([node, { all, stopped }]) => ({
    node,
    running: [...all].filter(it => !stopped.has(it)).length,
    stopped: stopped.size,
  }));
  return { counts, isCapped: instances.hasMore || incidents.hasMore };
}

/** The numbers for the corners of the nodes. Each leads to its instances. */
export function useLoadPins({ key, isDecision }: Named, version: number) {
  const load = () => (isDecision || !may('see', key) ? null : countsOf(key, version));
  const { counts = [], isCapped } = useLoad(load, [key, isDecision, version], { everyMs: REFRESH_MS }).data ?? {};
  const pins: Record<string, ComponentChildren> = {};
  for (const { node, running, stopped } of counts) {
    const query = encodeURIComponent(`process:${key} version:${version} node:${node}`);
    const pin = (count: number, tone: string, list: string, words: (shown: string) => string) => {
      const shown = number(count) + (isCapped ? '+' : '');
      return (
        count > 0 && (
          <a
            class={`number ${tone}`}
            href={`/operate/${list}?q=${query}`}
            title={words(shown)}
            aria-label={words(shown)}
          >
            {shown}
          </a>
        )
      );
    };
    pins[node] = [
      pin(running, 'az', 'instances', it => t(`${it} running`, `${it}个运行中`)),
      pin(stopped, 'ci', 'incidents', it => t(`${it} stopped by an incident`, `${it}个异常`)),
    ];
  }
  return pins;
}
