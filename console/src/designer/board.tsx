// A process as cards from top to bottom, on a canvas that scrolls, zooms and folds. It never changes the process.

import type { ComponentChildren, RefObject } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { nameOf } from '../api/known';
import { Icon, type IconName } from '../kit/icons';
import { Face, IconButton } from '../kit/parts';
import { drawLater, useBeforeFrame, usePieces } from '../kit/pieces';
import { count, joined, t } from '../words';
import { conditionWords, describe } from './describe';
import { within, type Branch, type Card, type Kind, type Process } from './file/cards';
import type { Place } from './file/edit';
import { KIND_NAMES } from './file/names';
import { isPill, layOut, type Item, type Layout } from './layout';

/** Where drawn lines lie on each other, the later state is on top. */
const STATES = {
  unreached: t('not reached', '不会经过'),
  removed: t('removed', '已删除'),
  untaken: t('applies, but is not taken', '条件成立，但没有走'),
  changed: t('changed', '有改动'),
  new: t('new', '新增'),
  ahead: t('ahead', '将会经过'),
  current: t('now', '进行中'),
  done: t('done', '已完成'),
};
export type State = keyof typeof STATES;

export interface Look {
  state?: State;
  /** Stands in the place of the card's second line. */
  words?: ComponentChildren;
  /** Stands at the right side of the card. */
  mark?: ComponentChildren;
  /** Stands at the corner. */
  number?: number | string;
  finding?: { isError: boolean; words: string };
  /** The other people who are at this card. */
  takenBy?: string[];
}

interface Props {
  process: Process;
  look?(card: Card): Look | undefined;
  branchLook?(branch: Branch): Look | undefined;
  lineState?(line: string): State | undefined;
  /** The id of a card or a branch. */
  chosen?: string;
  /** Gets '' for a click beside the cards. */
  onChoose?(id: string): void;
  /** What must be in view. It is the chosen card if this is not set. */
  reveals?: string;
  /** Draws the button on a line. */
  plus?(place: Place): ComponentChildren;
  onAddBranch?(fork: Card): void;
  isSmall?: boolean;
}

const ICONS: Record<Kind, IconName> = {
  start: 'play',
  ask: 'user',
  copy: 'copy',
  auto: 'job',
  table: 'table',
  call: 'flow',
  wait: 'clock',
  receive: 'inbox',
  send: 'send',
  group: 'list',
  manual: 'pen',
  back: 'back',
  again: 'again',
  end: 'check',
  choice: 'fork',
  each: 'fork',
  both: 'split',
  part: 'flow',
};

export const iconOf = ({ kind, own }: Pick<Card, 'kind'> & Partial<Card>) =>
  own?.['quorate:outcomeClass'] === 'rejected' ? 'x' : ICONS[kind];
export const titleOf = (card: { kind: Kind; name?: string }) => card.name || KIND_NAMES[card.kind];

export function branchTitle(branch: Branch, process: Process) {
  if (branch.name) return branch.name;
  if (branch.isOtherwise) return t('otherwise', '其他情况');
  if (branch.when) return conditionWords(branch.when, process);
  const fork = [...process.cards.values()].find(it => it.branches.includes(branch));
  if (fork?.kind === 'group') return titleOf(fork);
  if (fork?.kind !== 'both') return t('no condition yet', '还没有条件');
  return branch.steps.length ? titleOf(branch.steps[0]) : t('no step yet', '还没有环节');
}

const holds = (fork: Card, id?: string) =>
  within([fork]).some(it => (it !== fork && it.id === id) || it.branches.some(branch => branch.id === id));

/** In a process with more cards, a fork that is done is folded. */
const UNFOLDED_CARDS_MAX = 40;
/** On a narrower canvas the process is one column. */
const STACKED_WIDTH_PX_MAX = 480;
/** A process with more cards, names and buttons appears in pieces. */
const [AT_ONCE_ITEMS_MAX, PIECE_ITEMS_MAX] = [50, 10];
/** With more cards, the frame that measures the room does not also draw them. */
const QUICK_CARDS_MAX = 20;
const [SCALE_MIN, SCALE_MAX, ZOOM_STEP] = [0.2, 1.6, 1.2];
/** By itself a process shrinks to these scales at most, to fit the width and the height. */
const [WIDE_SCALE_MIN, HIGH_SCALE_MIN] = [0.7, 0.88];

export function Board(props: Props) {
  const { process, look, chosen, onChoose, plus, isSmall, reveals = chosen } = props;
  const view = useRef<HTMLDivElement>(null);
  const room = useRoom(view, process.cards.size > QUICK_CARDS_MAX);
  const [folds, setFolds] = useState<Record<string, boolean>>({});
  const [zoom, setZoom] = useState<number>();
  const isLarge = process.cards.size > UNFOLDED_CARDS_MAX;
  const isFolded = (fork: Card) =>
    (folds[fork.id] ?? (isLarge && look?.(fork)?.state === 'done')) && !holds(fork, reveals);
  const fold = (fork: Card) => {
    if (holds(fork, chosen)) onChoose?.(fork.id);
    setFolds({ ...folds, [fork.id]: !isFolded(fork) });
  };
  const isStacked = room.width <= STACKED_WIDTH_PX_MAX;
  const cardWidth = isStacked ? Math.min(room.width - 40, 320) : isSmall ? 212 : 232;
  const layout = layOut(process, { cardWidth, hasPlaces: Boolean(plus), isStacked, isFolded });
  const [wide, high] = [room.width / layout.width, room.height / layout.height];
  const scale = zoom ?? Math.min(1, Math.max(wide, WIDE_SCALE_MIN), isStacked ? 1 : Math.max(high, HIGH_SCALE_MIN));
  const zoomTo = (wanted: number) => setZoom(Math.min(SCALE_MAX, Math.max(SCALE_MIN, wanted)));
  useBeforeFrame(() => {
    const { scrollWidth, clientWidth } = view.current!;
    view.current!.scrollLeft = (scrollWidth - clientWidth) / 2;
  }, [room.width, zoom, process.id]);
  useBeforeFrame(() => {
    const shown = reveals && view.current!.querySelector(`[data-id="${CSS.escape(reveals)}"]`);
    if (shown) shown.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  }, [reveals, room.width, room.height, zoom]);
  const onWheel = (event: WheelEvent) => {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    zoomTo(scale * ZOOM_STEP ** Math.max(-1, Math.min(1, -event.deltaY / 50)));
  };
  return (
    <section class="board" aria-label={t('The steps of the process', '流程的环节')}>
      <div
        class="board-view"
        ref={view}
        tabIndex={0}
        onWheel={onWheel}
        onClick={it => (it.target as Element).closest('[data-id], button') || onChoose?.('')}
      >
        <div class="board-room" style={{ width: `${layout.width * scale}px`, height: `${layout.height * scale}px` }}>
          {room.width > 0 && <Sheet {...props} {...{ layout, scale, isFolded, fold }} />}
        </div>
      </div>
      {(zoom || Math.min(wide, high) < HIGH_SCALE_MIN) && !isStacked && (
        <div class="board-zoom">
          <IconButton icon="dash" class="sm" label={t('Zoom out', '缩小')} onClick={() => zoomTo(scale / ZOOM_STEP)} />
          <IconButton icon="plus" class="sm" label={t('Zoom in', '放大')} onClick={() => zoomTo(scale * ZOOM_STEP)} />
          <button
            type="button"
            class="btn bare sm"
            onClick={() => (zoom ? setZoom(undefined) : zoomTo(Math.min(wide, high)))}
          >
            {zoom ? t('Actual size', '正常大小') : t('Fit', '全图')}
          </button>
        </div>
      )}
    </section>
  );
}

function useRoom(view: RefObject<HTMLElement | null>, isSlow: boolean) {
  const [room, setRoom] = useState({ width: 0, height: 0 });
  useLayoutEffect(() => {
    // The size without scroll bars would change with the scale that it causes.
    const sizes = new ResizeObserver(() => {
      const { offsetWidth, offsetHeight } = view.current!;
      if (isSlow) drawLater();
      if (offsetWidth) setRoom({ width: offsetWidth - 12, height: offsetHeight });
    });
    sizes.observe(view.current!.parentElement!);
    return () => sizes.disconnect();
  }, []);
  return room;
}

interface Drawing extends Props {
  layout: Layout;
  scale: number;
  isFolded(fork: Card): boolean;
  fold(fork: Card): void;
}

function Sheet(drawing: Drawing) {
  const { process, layout, scale, lineState } = drawing;
  // A card that is not drawn again still calls the newest functions.
  const of = Object.assign(useRef({}).current, drawing);
  const isAtOnce = layout.items.length <= AT_ONCE_ITEMS_MAX;
  const drawn = usePieces(layout.items.length, isAtOnce ? Infinity : PIECE_ITEMS_MAX);
  const order = Object.keys(STATES);
  const rank = (state?: State) => (state ? order.indexOf(state) : 1.5);
  const lines = layout.lines
    .map(({ path, ids }) => ({ path, state: ids.map(it => lineState?.(it)).sort((a, b) => rank(b) - rank(a))[0] }))
    .sort((a, b) => rank(a.state) - rank(b.state));
  return (
    <div class="board-sheet" style={{ width: `${layout.width}px`, transform: `scale(${scale})` }}>
      <svg class="board-lines" width={layout.width} height={layout.height} aria-hidden="true">
        {layout.frames.map(it => (
          <rect {...it} rx={12} />
        ))}
        {lines.map(it => (
          <path d={it.path} data-state={it.state} />
        ))}
      </svg>
      {layout.items.map((it, at) => {
        const key = 'card' in it ? it.card.id : 'branch' in it ? it.branch.id : JSON.stringify(it.place);
        return (
          (isAtOnce || at < drawn || key === (drawing.reveals ?? drawing.chosen)) && (
            <Placed key={key} item={it} of={of} />
          )
        );
      })}
      {process.aside.length > 0 && (
        <h3 style={{ top: `${layout.asideY}px` }}>{t('Outside the main flow', '流程之外的部分')}</h3>
      )}
    </div>
  );
}

/** One thing at its place. It is drawn again only if it looks otherwise. */
function Placed({ item, of }: { item: Item; of: Drawing }) {
  const [card, branch] = ['card' in item ? item.card : undefined, 'branch' in item ? item.branch : undefined];
  const look = card ? of.look?.(card) : branch && of.branchLook?.(branch);
  const isFolded = Boolean(card?.branches.length && of.isFolded(card));
  const { words, mark, ...plain } = look ?? {};
  const content = useMemo(() => {
    if ('place' in item) return of.plus!(item.place);
    if (card) return <Step {...{ card, look, isFolded, of }} />;
    return (
      <Piece id={branch!.id} class="board-when" look={look} of={of}>
        <BranchWords branch={branch!} process={of.process} />
      </Piece>
    );
  }, [card, branch, words, mark, JSON.stringify(plain), isFolded, of.chosen === (card ?? branch)?.id, !of.plus]);
  const width = 'width' in item ? `${item.width}px` : undefined;
  return (
    <div class="board-at" style={{ left: `${item.x}px`, top: `${item.y}px`, '--width': width }}>
      {content}
    </div>
  );
}

function foldedWords(fork: Card) {
  const [branches, steps] = [fork.branches.length, within([fork]).length - 1];
  if (fork.kind === 'group') return t(count(steps, 'step'), `${steps}个环节`);
  return t(`${count(branches, 'branch', 'branches')}, ${count(steps, 'step')}`, `${branches}个分支，${steps}个环节`);
}

function Step({ card, look, isFolded, of }: { card: Card; look?: Look; isFolded: boolean; of: Drawing }) {
  const [title, isFork] = [titleOf(card), card.branches.length > 0];
  if (isPill(card))
    return (
      <Piece id={card.id} class={`board-pill is-${card.kind}`} look={look} of={of}>
        <Icon name={iconOf(card)} />
        <span class="cut">{title}</span>
      </Piece>
    );

  return (
    <>
      {isFork && !isFolded ? (
        <Piece id={card.id} class="board-fork" look={look} of={of} onSpace={() => of.fold(card)}>
          <span class="cut">{title}</span>
        </Piece>
      ) : (
        <Piece
          id={card.id}
          class={`board-card is-${card.kind}`}
          look={look}
          of={of}
          onSpace={isFork ? () => of.fold(card) : undefined}
        >
          <span class="board-icon">
            <Icon name={iconOf(card)} />
          </span>
          <div class="grow">
            <b class="cut">{title}</b>
            <p class="cut">
              {isFolded ? foldedWords(card) : (look?.words ?? <Words card={card} process={of.process} />)}
            </p>
          </div>
          {look?.mark ??
            (look?.state === 'done' && (
              <span class="ma board-mark">
                <Icon name="check" />
              </span>
            ))}
        </Piece>
      )}
      {isFork && <ForkButtons {...{ card, isFolded, of }} />}
    </>
  );
}

function ForkButtons({ card, isFolded, of }: { card: Card; isFolded: boolean; of: Drawing }) {
  const title = titleOf(card);
  return (
    <>
      <button
        type="button"
        class="board-fold"
        tabIndex={-1}
        aria-expanded={!isFolded}
        aria-label={
          card.kind === 'group'
            ? t(`Steps of ${title}`, `“${title}”中的环节`)
            : t(`Branches of ${title}`, `“${title}”的分支`)
        }
        title={isFolded ? t('Expand (Space)', '展开（空格）') : t('Collapse (Space)', '收起（空格）')}
        onClick={() => of.fold(card)}
      >
        <Icon name={isFolded ? 'right' : 'down'} />
      </button>
      {!isFolded && of.onAddBranch && card.kind !== 'group' && (
        <button
          type="button"
          class="board-branch"
          tabIndex={of.chosen === card.id ? 0 : -1}
          aria-label={t(`Add a branch to ${title}`, `给“${title}”添加分支`)}
          title={t('Add a branch', '添加分支')}
          onClick={() => of.onAddBranch!(card)}
        >
          <Icon name="plus" />
        </button>
      )}
    </>
  );
}

/** These two are components of their own, so that names that arrive later are shown. */
const BranchWords = ({ branch, process }: { branch: Branch; process: Process }) => (
  <span class="cut">{branchTitle(branch, process)}</span>
);
const Words = ({ card, process }: { card: Card; process: Process }) => <>{describe(card, process)}</>;

interface PieceProps {
  id: string;
  class: string;
  look?: Look;
  of: Drawing;
  onSpace?(): void;
  children: ComponentChildren;
}

/** What a card, a fork and the name of a branch share: they can be chosen, and they have a look. */
function Piece({ id, class: kind, look = {}, of, onSpace, children }: PieceProps) {
  const { state, number, finding, takenBy = [] } = look;
  const isChosen = of.chosen === id;
  const onKeyDown = (event: KeyboardEvent) => {
    const chooses = (event.key === 'Enter' && !isChosen) || event.key === ' ';
    if (!chooses || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    if (event.key === ' ' && onSpace) onSpace();
    else of.onChoose!(id);
  };
  const button = of.onChoose && {
    role: 'button' as const,
    // Where cards are edited, the arrows lead from one to the next.
    tabIndex: isChosen || !of.plus ? 0 : -1,
    'aria-pressed': isChosen,
    onClick: () => of.onChoose!(id),
    onKeyDown,
  };
  const people = joined(takenBy.map(nameOf));
  const taken = t(`${people}: here now`, `${people}正在这里`);
  return (
    <div
      class={kind}
      data-id={id}
      data-state={state}
      data-finding={finding && (finding.isError ? 'error' : 'advice')}
      title={finding?.words}
      {...button}
    >
      {children}
      {state && <span class="board-said">{STATES[state]}</span>}
      {number !== undefined && <span class="board-number">{number}</span>}
      {takenBy.length > 0 && (
        <span class="board-taken" role="img" aria-label={taken} title={taken}>
          {takenBy.map(it => (
            <Face id={it} />
          ))}
        </span>
      )}
    </div>
  );
}

/** The shape of a process without words, for a list. */
export function Outline({ process }: { process: Process }) {
  const { items, lines, width, height } = layOut(process, { cardWidth: 170 });
  return (
    <svg class="board-outline" viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
      {lines.map(it => (
        <path d={it.path} />
      ))}
      {items.map(it => {
        if (!('card' in it) || it.card.branches.length) return null;
        const size = isPill(it.card) ? 56 : it.width;
        const kind = isPill(it.card) ? 'is-pill' : undefined;
        return <rect class={kind} x={it.x - size / 2} y={it.y} width={size} height={it.height} rx={14} />;
      })}
    </svg>
  );
}
