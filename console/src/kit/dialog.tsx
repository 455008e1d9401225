// Dialogs and short messages, which lie above every page.

import { signal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { problemOf } from '../api/client';
import { explain } from '../api/explain';
import { t } from '../words';
import { OriginalOf } from './parts';

const shown = signal<VNode | null>(null);
let whenClosed: (() => void) | undefined;

export function openDialog(dialog: VNode | null, onClose?: () => void) {
  whenClosed?.();
  [shown.value, whenClosed] = [dialog, onClose];
}

export const closeDialog = () => openDialog(null);

export function Dialog({
  title,
  class: kind = 'small',
  children,
}: {
  title: string;
  class?: string;
  children: ComponentChildren;
}) {
  const frame = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const before = document.activeElement as HTMLElement | null;
    frame.current!.showModal();
    return () => void queueMicrotask(() => before?.focus());
  }, []);
  return (
    <dialog
      ref={frame}
      class={kind}
      aria-label={title}
      onCancel={closeDialog}
      onMouseDown={it => it.target === frame.current && closeDialog()}
    >
      {children}
    </dialog>
  );
}

interface Toast {
  words: string;
  isBad?: boolean;
  more?: VNode;
}

const toasts = signal<Toast[]>([]);
const TOAST_MS = 5000;

/** Shows a message for a while. A bad one stays until it is closed. The result removes it. */
export function toast(message: Toast) {
  const remove = () => void (toasts.value = toasts.value.filter(it => it !== message));
  toasts.value = [...toasts.value, message];
  if (!message.isBad) setTimeout(remove, TOAST_MS);
  return remove;
}

export function toastProblem(error: unknown) {
  const problem = problemOf(error);
  toast({ words: explain(problem), isBad: true, more: <OriginalOf problem={problem} /> });
}

export function Overlays() {
  return (
    <>
      {shown.value}
      <div class="toasts" role="status">
        {toasts.value.map(it => (
          <div class={`toast ${it.isBad ? 'bad' : ''}`} key={it}>
            <span>{it.words}</span>
            {it.more}
            {it.isBad && (
              <button onClick={() => (toasts.value = toasts.value.filter(other => other !== it))}>
                {t('Close', '关闭')}
              </button>
            )}
          </div>
        ))}
      </div>
    </>
  );
}
