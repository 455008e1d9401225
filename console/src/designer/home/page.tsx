// The processes that the person may open in the designer.

import { useState } from 'preact/hooks';
import { change, ownChanges } from '../../api/client';
import { nameOf } from '../../api/known';
import { useLoad } from '../../api/live';
import { may } from '../../api/session';
import { OffTag, switchChoice } from '../../definitions/switch';
import { Asking } from '../../kit/asking';
import { openDialog } from '../../kit/dialog';
import { Icon } from '../../kit/icons';
import { Empty, Menu, Search, Waiting } from '../../kit/parts';
import { useTitle } from '../../route';
import { t, when } from '../../words';
import { pathOf } from '../draft';
import { listProcesses, type Listed } from './begin';

const NEW = '/designer?template=expense';
/** A right for all processes. Nobody has one for a key that does not exist yet. */
const mayBegin = () => may('deploy', ' ');

function Discard({ of: { key, name, version, draft } }: { of: Listed }) {
  const act = async () => {
    await change('post', '/v1/drafts/{definition_key}/discard', {
      definition_key: key,
      expected_version: draft!.version,
    });
    return t('The draft is discarded.', '草稿已丢弃。');
  };
  return (
    <Asking
      title={t(`Discard the draft of “${name}”?`, `丢弃“${name}”的草稿？`)}
      confirm={t('Discard', '丢弃')}
      destroys
      act={act}
    >
      <p>
        {t('Its changes and test cases are deleted for everybody.', '所有人的修改和测试用例都会删除。')}{' '}
        {version > 0 && t(`Version ${version} keeps running.`, `第${version}版继续运行。`)}
      </p>
    </Asking>
  );
}

function State({ of: { draft } }: { of: Listed }) {
  if (draft?.publication?.state === 'waiting') return <span class="tag ga">{t('Awaiting approval', '等待审批')}</span>;
  return draft?.version && !draft.is_published ? <span class="tag az">{t('Draft', '草稿')}</span> : null;
}

function Row({ of }: { of: Listed }) {
  const { key, name, version, draft } = of;
  return (
    <tr>
      <td>
        <a class="strong" href={pathOf(key, 'flow')}>
          {name}
        </a>{' '}
        <State of={of} /> <OffTag of={of} />
      </td>
      <td class="nw">
        {version ? t(`Version ${version}`, `第${version}版`) : <span class="q">{t('Not published', '未发布')}</span>}
      </td>
      <td class="q wide">{draft?.version ? nameOf(draft.saved_by) + t(', ', '，') + when(draft.saved_at) : ''}</td>
      <td class="r">
        <Menu
          class="btn bare ic sm"
          label={t(`More for ${name}`, `${name}的更多操作`)}
          choices={[
            version > 0 && switchChoice(of),
            draft?.version && draft.may_publish
              ? [t('Discard the draft …', '丢弃草稿…'), () => openDialog(<Discard of={of} />)]
              : null,
          ]}
        >
          <Icon name="more" />
        </Menu>
      </td>
    </tr>
  );
}

export function Home() {
  const loaded = useLoad(listProcesses, [ownChanges.value], { keeps: true });
  const [typed, setTyped] = useState('');
  const title = t('Designer', '流程设计');
  useTitle(title);
  const savedAt = (it: Listed) => (it.draft?.version ? it.draft.saved_at : '');
  const found = loaded.data
    ?.filter(
      it =>
        (it.draft || may('deploy', it.key)) &&
        `${it.name} ${it.key}`.toLowerCase().includes(typed.trim().toLowerCase()),
    )
    .sort((a, b) => savedAt(b).localeCompare(savedAt(a)));
  const begins = mayBegin() && (
    <a class="btn go" href={NEW}>
      <Icon name="plus" />
      {t('New process', '新建流程')}
    </a>
  );
  return (
    <div class="designer">
      <header class="top ruled">
        <h1 class="nw">{title}</h1>
        <span class="grow" />
        <Search value={typed} onInput={setTyped} label={t('Name', '名称')} />
        {begins}
      </header>
      {!found && <Waiting of={loaded} />}
      {found?.length === 0 && (
        <Empty title={typed ? t('No matches', '没有找到') : t('No processes yet', '还没有流程')}>
          {!typed && t('Start with a template, try it, and publish it.', '从模板开始，试运行，然后发布。')}
        </Empty>
      )}
      {Boolean(found?.length) && (
        <div class="scroll">
          <table>
            <thead>
              <tr>
                <th>{t('Process', '流程')}</th>
                <th>{t('Published', '已发布版本')}</th>
                <th class="wide">{t('Changed', '最近修改')}</th>
                <td />
              </tr>
            </thead>
            <tbody>
              {found!.map(it => (
                <Row key={it.key} of={it} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </div>
  );
}
