// A BPMN diagram with states, numbers and notes. It fills its parent. The viewer is loaded when the first one is shown.

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { Empty, IconButton } from '../kit/parts';
import { useBeforeFrame } from '../kit/pieces';
import { t } from '../words';
import { useGestures, type Drag, type Dragging } from './gestures';
import type { Viewer } from './viewer';

/** By id of a node or line: `done`, `current`, `incident`, `ahead`, `erased`, `plain`, `notice` or `added`. */
export type States = Record<string, string>;

interface Props {
  xml: string;
  /** Which process of the file; the first if not set. */
  process?: string;
  /** What a screen reader calls it. */
  label?: string;
  states?: States;
  /** A short text on each of these lines. */
  steps?: Record<string, string>;
  /** What stands under each of these nodes. */
  notes?: Record<string, ComponentChildren>;
  /** What stands at the corner of each of these nodes, or on these lines. */
  pins?: Record<string, ComponentChildren>;
  /** The element that must be in view. */
  reveals?: string;
  dragging?: Dragging;
  /** Says that each new `xml` is an edit of the last, so that the view stays where it is. */
  isEdited?: boolean;
}

const ZOOM_STEP = 1.3;

/** Where an instance has been, where it is, and the way ahead if the graph has it. */
export function statesOf(graph: Schema['GetGraphReply'], standing: Schema['Standing']): States {
  const states: States = {};
  const known: States = { current: 'current', done: 'done', skipped: 'done' };
  for (const it of graph.nodes) states[it.node] = known[it.state ?? ''] ?? 'erased';
  for (const it of graph.lines) states[it.line] = it.erased ? 'erased' : 'done';
  for (const id of [...(graph.way?.lines ?? []), ...(graph.way?.steps.map(it => it.node) ?? [])]) {
    if ((states[id] ?? 'erased') === 'erased') states[id] = 'ahead';
  }
  for (const it of standing.current_nodes) states[it.node] = 'current';
  for (const it of standing.incidents) states[it.node] = 'incident';
  return states;
}

/** The viewer, once it has drawn the file. If the file `isEdited`, the old drawing stays until then. */
function useViewer(xml: string, process?: string, isEdited = false) {
  const [paper, layer] = [useRef<HTMLDivElement>(null), useRef<HTMLDivElement>(null)];
  const [state, setState] = useState<{ viewer?: Viewer; drawn?: string; failure?: string }>({});
  const shown = useRef<Viewer | undefined>(undefined);
  useEffect(() => {
    let isOver = false;
    const onView = (style: string) => layer.current && (layer.current.style.cssText = style);
    const draw = async () => {
      const code = await import('./viewer').catch(() => null);
      if (isOver) return;
      if (!code) return setState({ failure: t('The diagram could not be loaded', '流程图没有加载成功') });
      const viewer = new code.Viewer(paper.current!, onView, () => setState(it => ({ ...it })));
      await viewer.open(xml, process).catch(error => (viewer.destroy(), Promise.reject(error)));
      if (isOver) viewer.destroy();
      else setState({ viewer, drawn: xml });
    };
    draw().catch(() => isOver || setState({ failure: t('This file can’t be drawn', '这个文件无法绘制') }));
    return () => {
      isOver = true;
      if (!isEdited) setState({});
    };
  }, [xml, process]);
  /** Puts the new drawing in the place of the old one. */
  const swap = () => {
    state.viewer?.show(shown.current);
    shown.current?.destroy();
    shown.current = state.viewer;
  };
  useEffect(() => {
    const sizes = new ResizeObserver(() => shown.current?.resized());
    sizes.observe(paper.current!);
    return () => (sizes.disconnect(), shown.current?.destroy());
  }, []);
  return { paper, layer, swap, ...state };
}

export function Diagram({ xml, process, label, states = {}, steps, notes, pins, reveals, dragging, isEdited }: Props) {
  const { paper, layer, swap, viewer, drawn, failure } = useViewer(xml, process, isEdited);
  const { drag, handlers } = useGestures(viewer, dragging);
  const painted = drag?.over ? { ...states, [drag.over]: 'target' } : states;
  useLayoutEffect(() => viewer?.paint(painted), [viewer, JSON.stringify(painted)]);
  useLayoutEffect(swap, [viewer]);
  useBeforeFrame(() => void (reveals && viewer?.reveal(reveals)), [reveals, isEdited && viewer]);
  const placed = (kind: string, where: 'under' | 'corner', items: Record<string, ComponentChildren> = {}) =>
    Object.entries(items).map(([id, content]) => {
      const at = content && viewer?.placeOf(id, where);
      return at ? (
        <div key={kind + id} class={kind} data-of={id} style={{ left: `${at.x}px`, top: `${at.y}px` }}>
          {content}
        </div>
      ) : null;
    });
  return (
    <div
      class="dia"
      role="group"
      aria-label={label ?? t('Diagram', '流程图')}
      aria-busy={drawn !== xml && !failure}
      {...handlers}
    >
      <div class="dia-paper" ref={paper} />
      <div class="dia-layer" ref={layer}>
        {placed('dia-step', 'corner', steps)}
        {placed('dia-note', 'under', notes)}
        {placed('dia-pin', 'corner', pins)}
      </div>
      {drag && <Thread drag={drag} />}
      {failure && <Empty title={failure} />}
      {viewer && (
        <div class="dia-zoom">
          <IconButton icon="dash" class="sm" label={t('Zoom out', '缩小')} onClick={() => viewer.zoom(1 / ZOOM_STEP)} />
          <IconButton icon="plus" class="sm" label={t('Zoom in', '放大')} onClick={() => viewer.zoom(ZOOM_STEP)} />
          <button type="button" class="btn bare sm" onClick={() => viewer.fit(true)}>
            {t('Fit', '全图')}
          </button>
        </div>
      )}
    </div>
  );
}

/** The line from a node that is dragged to the pointer. */
function Thread({ drag: { start, at } }: { drag: Drag }) {
  return (
    <svg class="dia-thread" aria-hidden="true">
      <line x1={start.x} y1={start.y} x2={at.x} y2={at.y} />
      <circle cx={at.x} cy={at.y} r="6" />
    </svg>
  );
}
