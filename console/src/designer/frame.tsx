// The head that the four tabs of a draft share.

import type { ComponentChildren } from 'preact';
import { nameOf } from '../api/known';
import { Icon } from '../kit/icons';
import { Face, IconButton } from '../kit/parts';
import { address } from '../route';
import { t } from '../words';
import { canRedo, canUndo, draft, mayEdit, openTab, pathOf, present, process, redo, saving, undo } from './draft';

const TABS = [
  ['form', t('Form', '表单')],
  ['flow', t('Flow', '流程')],
  ['try', t('Try it', '试运行')],
  ['publish', t('Publish', '发布')],
] as const;

function Saved() {
  const state = saving.value;
  if (!mayEdit.value) return <span class="q nw">{t('read only', '只读')}</span>;
  const words =
    state === 'saved'
      ? t('saved', '已保存')
      : state === 'saving'
        ? t('saving …', '正在保存…')
        : t('not saved', '未保存');
  return (
    <span class={`nw ${state === 'failed' ? 'ci' : 'q'}`} data-saving={state}>
      {words}
    </span>
  );
}

export function Frame({ actions, children }: { actions?: ComponentChildren; children: ComponentChildren }) {
  const { id, name } = process.value;
  const { deployed_version: version, version: saves, is_published } = draft.value;
  const runs = version > 0 && (is_published || !saves) && saving.value === 'saved';
  return (
    <div class="designer">
      <header class="top steps">
        <div>
          <a class="btn bare ic" href="/designer" aria-label={t('All processes', '全部流程')}>
            <Icon name="left" />
          </a>
          <h1 class="cut">
            <button title={t('Settings of the process', '流程设置')} onClick={() => openTab('flow', '')}>
              {name || id}
            </button>
          </h1>
          <span class="tag wide">{runs ? t(`Version ${version}`, `第${version}版`) : t('Draft', '草稿')}</span>
          <Saved />
          {present.value.map(it => (
            <span
              role="img"
              title={nameOf(it.user)}
              aria-label={t(`${nameOf(it.user)} is here too`, `${nameOf(it.user)}也在编辑`)}
            >
              <Face id={it.user} />
            </span>
          ))}
          {mayEdit.value && (
            <IconButton
              icon="back"
              class="sm"
              label={t('Undo', '撤消上一步')}
              disabled={!canUndo.value}
              onClick={undo}
            />
          )}
          {canRedo.value && <IconButton icon="again" class="sm" label={t('Redo', '重做')} onClick={redo} />}
        </div>
        <nav aria-label={t('Parts of the draft', '草稿的各部分')}>
          {TABS.map(([tab, words]) => (
            <a href={pathOf(id, tab)} aria-current={address.value.pathname === pathOf(id, tab) ? 'page' : undefined}>
              {words}
            </a>
          ))}
        </nav>
        <div class="right">{actions}</div>
      </header>
      <div class="cols">{children}</div>
    </div>
  );
}
