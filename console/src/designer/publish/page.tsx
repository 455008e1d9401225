// The Publish tab: what changes against the running version, in words and on the cards, and the publication itself.

import { useMemo, useState } from 'preact/hooks';
import { useLoad } from '../../api/live';
import { openDialog } from '../../kit/dialog';
import { download } from '../../kit/download';
import { Icon } from '../../kit/icons';
import { Menu, Note, Waiting, type Choice } from '../../kit/parts';
import { isSame } from '../../kit/same';
import { t } from '../../words';
import { draft, mayEdit, others, resources } from '../draft';
import { Frame } from '../frame';
import { waiting } from './agreement';
import { overtaking, savedFiles, useRunning, versionWords, type Files } from './files';
import { Entries, Numbered, summaryOf, useComparison, type Comparison } from './list';
import { isOutdated, Meanwhile, Overtaken, Replaced, useBase } from './meanwhile';
import { Pane } from './pane';
import { openRights } from './rights';
import { against, bringBack, compareWith, filesOf, Versions, wordsOf } from './versions';

function Actions() {
  const exportOf = (at: number) => () => download(resources.value[at].name, resources.value[at].content);
  const files = resources.value.map((it, at): Choice => [it.name, exportOf(at)]);
  const acts: Choice[] = [
    [t('Versions', '版本'), () => openDialog(<Versions />)],
    [t('Permissions', '权限'), openRights],
  ];
  const label = t('Export BPMN', '导出 BPMN');
  return (
    <>
      {acts.map(([words, act]) => (
        <button class="btn bare wide" onClick={act}>
          {words}
        </button>
      ))}
      {others.value.length ? (
        <Menu class="btn wide" choices={files}>
          {label}
          <Icon name="down" />
        </Menu>
      ) : (
        <button class="btn wide" onClick={exportOf(0)}>
          {label}
        </button>
      )}
      <Menu
        class="btn bare ic narrow"
        label={t('More', '更多')}
        choices={[...acts, ...files.map(([name, act]): Choice => [t(`Export ${name}`, `导出 ${name}`), act])]}
      >
        <Icon name="more" />
      </Menu>
    </>
  );
}

function useDraftFiles() {
  return useMemo((): Files => {
    const [{ name, content }] = resources.value;
    return { main: { name, xml: content }, others: others.value };
  }, [resources.value]);
}

export function PublishTab() {
  const [chosen, onChoose] = useState('');
  const [mine, running, base, earlier] = [useDraftFiles(), useRunning(), useBase(), against()];
  // People agree to the files that they were asked about, whatever has become of the draft since.
  const version = waiting()?.draft_version;
  const asked = useLoad(() => (version ? savedFiles(version) : null), [version]);
  const chosenFiles = useLoad(() => (earlier ? filesOf(earlier) : null), [earlier]);
  const comparison = useComparison(running.data?.files, version ? asked.data : mine);
  const hasBase = isOutdated() && !version && draft.value.base_version > 0;
  const other = useComparison(earlier ? chosenFiles.data : hasBase ? base.data : undefined, mine);
  const shown = earlier || hasBase ? other : comparison;
  const name = earlier
    ? wordsOf(earlier)
    : versionWords(hasBase ? draft.value.base_version : draft.value.deployed_version);
  const isAhead = asked.data && !isSame([asked.data.main, asked.data.others], [mine.main, mine.others]);
  const newer = overtaking(running.data);
  return (
    <Frame actions={<Actions />}>
      <aside class="left compared" tabIndex={0} aria-label={t('Changes', '改动')}>
        {isOutdated() && !version && !earlier && running.data?.files && shown && (
          <Meanwhile base={base.data} mine={mine} theirs={running.data.files} />
        )}
        {newer.length > 0 && !isOutdated() && !version && !earlier && <Overtaken by={newer} />}
        {shown && !isOutdated() && !earlier && <Replaced />}
        {shown && <Head of={shown} name={name} isMine={hasBase && !earlier} />}
        {isAhead && !earlier && (
          <Note>
            {t(
              'The draft was changed after this was asked for. Those changes are not part of it.',
              '提交申请后草稿又有改动，那些改动不在这次发布之内。',
            )}
          </Note>
        )}
        {shown && <Entries entries={shown.entries} label={t('Changes', '改动')} {...{ chosen, onChoose }} />}
        {!shown && <Waiting of={[running, asked, base, chosenFiles].find(it => it.problem) ?? {}} />}
      </aside>
      <div class="hold">{shown && <Numbered of={shown} earlier={name} {...{ chosen, onChoose }} />}</div>
      <Pane running={running.data?.files} comparison={comparison} isOvertaken={newer.length > 0} />
    </Frame>
  );
}

function Head({ of, name, isMine }: { of: Comparison; name: string; isMine: boolean }) {
  const earlier = against();
  const title = of.hasChanges
    ? isMine
      ? t(`Your changes to ${name}`, `你对${name}的改动`)
      : t(`Compared with ${name}`, `与${name}相比`)
    : earlier || draft.value.deployed_version
      ? t(`The same as ${name}`, `与${name}相同`)
      : t('The first version', '第一版');
  return (
    <header>
      <h2>{title}</h2>
      <p class="f">{summaryOf(of)}</p>
      {earlier && (
        <div class="btns">
          {mayEdit.value && of.hasChanges && (
            <button class="btn sm" onClick={() => bringBack(earlier)}>
              {t(`Restore ${name}`, `恢复${name}`)}
            </button>
          )}
          <button class="btn bare sm" onClick={() => compareWith()}>
            {t('Stop comparing', '结束对比')}
          </button>
        </div>
      )}
    </header>
  );
}
