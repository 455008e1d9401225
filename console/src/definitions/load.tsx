// How many instances of a version wait at each of its nodes, and how many have stopped there.

import type { ComponentChildren } from 'preact';
import { get } from '../api/client';
import { useLoad } from '../api/live';
import { may } from '../api/session';
import { number, t } from '../words';
import { REFRESH_MS, type Named } from './shelf';

/** The numbers for the corners of the nodes. Each leads to its instances. */
export function useLoadPins({ key, isDecision }: Named, version: number) {
  const load = () =>
    isDecision || !may('see', key)
      ? null
      : get('/v1/definitions/{definition_key}/counts', { definition_key: key, by_node: true });
  const counts = useLoad(load, [key, isDecision], { everyMs: REFRESH_MS }).data;
  const pins: Record<string, ComponentChildren> = {};
  for (const { node, running, hanging } of counts?.versions.find(it => it.version === version)?.nodes ?? []) {
    const query = encodeURIComponent(`process:${key} version:${version} node:${node}`);
    const pin = (count: number, tone: string, list: string, words: (shown: string) => string) => {
      const shown = number(count) + (counts!.capped ? '+' : '');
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
      pin(running - hanging, 'az', 'instances', it => t(`${it} running`, `${it}个运行中`)),
      pin(hanging, 'ci', 'incidents', it => t(`${it} stopped by an incident`, `${it}个异常`)),
    ];
  }
  return pins;
}
