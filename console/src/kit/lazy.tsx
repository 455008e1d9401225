// Components whose code is loaded when they are first shown.

import { signal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { loadRefusals } from '../api/client';
import { t } from '../words';
import { Empty, Waiting } from './parts';

export function lazy<P extends object>(load: () => Promise<ComponentType<P>>) {
  const loaded = signal<ComponentType<P> | 'failed' | undefined>();
  let loading: unknown;
  return (props: P) => {
    loading ??= Promise.all([load(), loadRefusals()]).then(
      ([it]) => (loaded.value = it),
      () => (loaded.value = 'failed'),
    );
    const Loaded = loaded.value;
    if (Loaded !== 'failed') return Loaded ? <Loaded {...props} /> : <Waiting of={{}} />;
    // The server was away, or it has a newer console.
    return (
      <Empty title={t('This page could not be loaded', '页面没有加载成功')}>
        <button class="btn" onClick={() => location.reload()}>
          {t('Reload', '重新加载')}
        </button>
      </Empty>
    );
  };
}
