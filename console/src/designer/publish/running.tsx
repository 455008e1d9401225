// The instances that are under way, where they are, and whether they move to the new version.

import { get } from '../../api/client';
import { useLoad } from '../../api/live';
import { may } from '../../api/session';
import { Migrate } from '../../definitions/migrate';
import { useCounts } from '../../definitions/shelf';
import { openDialog } from '../../kit/dialog';
import { count, joined, number, t } from '../../words';
import { titleOf } from '../board';
import { draft, key, process } from '../draft';
import { cardOf, type Process } from '../file/cards';
import { versionWords } from './files';

/** The places of so many instances are read. */
const PLACED_INSTANCES_MAX = 200;
const CELLS_MAX = 10;

/** Opens the order that moves the instances of a version to the newest one. It begins with its dry run. */
export const openMove = (from: number) =>
  openDialog(<Migrate of={{ key: key.value, version: draft.value.deployed_version, isDecision: false }} from={from} />);

/** The versions that have running instances, newest first. Whoever may not see them gets nothing. */
export const useUnderWay = () => useCounts({ key: key.value, isDecision: false }, draft.value.deployed_version > 0);

interface Props {
  counts: ReturnType<typeof useUnderWay>;
  /** The cards of the draft, with those that it removes. */
  cards: Process;
  /** True if the process gets a new version. */
  isNewer: boolean;
  /** It is not set if they can't be moved together with the publication. */
  moves?: boolean;
  onMoves(moves: boolean): void;
}

export function UnderWay({ counts, cards, isNewer, moves, onMoves }: Props) {
  const versions = counts?.versions.filter(it => it.running) ?? [];
  const sum = versions.reduce((sum, it) => sum + it.running, 0);
  const all = number(sum) + (counts?.capped ? '+' : '');
  const own = counts ? joined(versions.map(it => versionWords(it.version))) : t('their own version', '原来的版本');
  const stay = t(`They finish on ${own}. No open task changes.`, `继续按${own}走完，现有待办不受影响。`);
  const newest = draft.value.deployed_version;
  const older = versions.filter(it => it.version < newest && may('administer', key.value));
  if (counts && !sum)
    return (
      <section class="set">
        <h2>{t('No requests in progress', '没有进行中的申请')}</h2>
        <p class="q">{t('No open task changes.', '现有待办不受影响。')}</p>
      </section>
    );
  const option = (isOn: boolean, words: string) => (
    <label class="option">
      <input type="radio" name="moves" checked={moves === isOn} onChange={() => onMoves(isOn)} />
      {words}
    </label>
  );
  return (
    <section class="set">
      <h2>{counts ? t(`${all} in progress`, `进行中的${all}份申请`) : t('Requests in progress', '进行中的申请')}</h2>
      {moves === undefined ? (
        <p class="q">{stay}</p>
      ) : (
        <div role="radiogroup" aria-label={t('Requests in progress', '进行中的申请')}>
          {option(false, stay)}
          {option(
            true,
            t('Move them to the new version. You first see which can be moved.', '迁移到新版本，迁移前先看哪些能迁。'),
          )}
        </div>
      )}
      {counts && <Places cards={cards} sum={sum} isNewer={isNewer} />}
      {older.map(({ version, running }) => (
        <button class="btn sm" onClick={() => openMove(version)}>
          {t(
            `Move ${number(running)} from version ${version} to ${newest} …`,
            `把${number(running)}份从第${version}版迁移到第${newest}版…`,
          )}
        </button>
      ))}
    </section>
  );
}

function Places({ cards, sum, isNewer }: Pick<Props, 'cards' | 'isNewer'> & { sum: number }) {
  const filter = { definition_key: key.value, state: 'running', page_size: PLACED_INSTANCES_MAX };
  const { data } = useLoad(() => get('/v1/instances', filter), [], { live: true });
  if (!data) return null;
  const places = new Map([...cards.cards.keys(), ''].map(it => [it, 0]));
  for (const { nodes } of data.instances)
    for (const id of new Set(nodes.map(it => cardOf(cards, it)?.id ?? (cards.cards.has(it) ? it : ''))))
      places.set(id, places.get(id)! + 1);
  // A branch that waits for the others of its fork is nobody's work.
  const shown = [...places].filter(([id, some]) => some && !cards.cards.get(id)?.branches.length);
  const isGone = (id: string) => isNewer && id !== '' && !process.value.cards.has(id);
  const stranded = shown.reduce((sum, [id, some]) => sum + (isGone(id) ? some : 0), 0);
  return (
    <>
      <ul class="places" aria-label={t('Where they are', '当前所在环节')}>
        {shown.map(([id, some]) => (
          <li class="voice">
            <span class="cut">{id ? titleOf(cards.cards.get(id)!) : t('Steps of older versions', '旧版本的环节')}</span>
            <span class="cells">
              {Array.from({ length: Math.min(some, CELLS_MAX) }, () => (
                <i />
              ))}
              <span class="f">{number(some)}</span>
            </span>
          </li>
        ))}
      </ul>
      {stranded > 0 && (
        <p class="f small">
          {t(
            `${count(stranded, 'is', 'are')} at a step that the new version does not have.`,
            `有${stranded}份所在的环节在新版本中已删除。`,
          )}
        </p>
      )}
      {data.truncated && (
        <p class="f small">
          {t(
            `This shows ${data.instances.length} of the ${number(sum)}.`,
            `以上是${number(sum)}份中${data.instances.length}份的位置。`,
          )}
        </p>
      )}
    </>
  );
}
