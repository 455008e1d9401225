// The bar that goes back and forth through the facts of an instance.

import { useEffect, useState } from 'preact/hooks';
import { useKeys } from '../kit/keys';
import { IconButton } from '../kit/parts';
import { duration, t } from '../words';
import { isFailure, isMilestone, type Fact } from './facts';

const TICKS_MAX = 120;
const FRAME_MS = 160;

interface Props {
  facts: Fact[];
  /** How many of the facts have happened. */
  at: number;
  onAt(at: number): void;
}

function Ticks({ facts, at }: Omit<Props, 'onAt'>) {
  const size = Math.ceil(facts.length / TICKS_MAX);
  const left = (count: number) => ({ left: `${((count - 1) / Math.max(1, facts.length - 1)) * 100}%` });
  const ticks = Array.from({ length: Math.ceil(facts.length / size) }, (_, index) => {
    const some = facts.slice(index * size, (index + 1) * size);
    const kind = some.some(isFailure) ? 'bad' : some.some(isMilestone) ? 'big' : '';
    return <i class={`${kind} ${index * size >= at ? 'later' : ''}`} style={left(index * size + 1)} />;
  });
  return (
    <>
      {ticks}
      <u style={left(at)} />
    </>
  );
}

export function Replay({ facts, at, onAt }: Props) {
  const [plays, setPlays] = useState(false);
  const last = facts.length;
  useEffect(() => {
    if (!plays) return;
    if (at >= last) return setPlays(false);
    const timer = setTimeout(() => onAt(at + 1), FRAME_MS);
    return () => clearTimeout(timer);
  }, [plays, at]);
  const toggle = () => {
    if (!plays && at === last) onAt(1);
    setPlays(!plays);
  };
  const stopAt = (to: number) => {
    setPlays(false);
    onAt(Math.min(last, Math.max(1, to)));
  };
  const failures = facts.flatMap((it, index) => (isFailure(it) ? [index + 1] : []));
  useKeys([
    ['ArrowLeft', t('one fact back', '上一个事件'), () => stopAt(at - 1)],
    ['ArrowRight', t('one fact forward', '下一个事件'), () => stopAt(at + 1)],
    ['shift+ArrowLeft', t('the previous failure', '上一次失败'), () => stopAt(failures.findLast(it => it < at) ?? at)],
    ['shift+ArrowRight', t('the next failure', '下一次失败'), () => stopAt(failures.find(it => it > at) ?? last)],
    ['Space', t('play or pause', '播放或暂停'), toggle],
    ['Escape', t('back to now', '回到现在'), () => stopAt(last)],
  ]);
  const passed = duration(Date.parse(facts[at - 1].at) - Date.parse(facts[0].at));
  const words = at === last ? t('Now', '现在') : `${at} / ${last} · +${passed}`;
  return (
    <div class="replay">
      <IconButton
        icon={plays ? 'pause' : 'play'}
        class="sm"
        label={plays ? t('Pause', '暂停') : t('Play', '播放')}
        onClick={toggle}
      />
      <div class="track">
        <Ticks facts={facts} at={at} />
        <input
          type="range"
          min={1}
          max={last}
          value={at}
          aria-label={t('Replay', '回放')}
          aria-valuetext={words}
          onInput={it => stopAt(it.currentTarget.valueAsNumber)}
        />
      </div>
      <span class="q nw r">{words}</span>
    </div>
  );
}
