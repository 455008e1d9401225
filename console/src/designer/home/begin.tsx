// How a draft begins: from files, from nothing, or as a copy.

import { useState } from 'preact/hooks';
import { get, type Schema } from '../../api/client';
import { allDefinitions } from '../../api/known';
import { useLoad } from '../../api/live';
import { Asking } from '../../kit/asking';
import { closeDialog, openDialog, toast } from '../../kit/dialog';
import { Labelled, Pick } from '../../kit/parts';
import { go } from '../../route';
import { t } from '../../words';
import { contentOf, type File } from '../content';
import { pathOf, store } from '../draft';
import { decode } from '../file/bytes';
import { read } from '../file/cards';
import { change, emptyFile, renameProcess } from '../file/edit';
import { AGREEMENT_KEY } from '../publish/rights';
import { withOwnKeys } from '../others';

export interface Listed {
  key: string;
  name: string;
  /** The newest deployed version; 0 if there is none. */
  version: number;
  draft?: Schema['ProcessDraft'];
  switched_off?: boolean;
}

/** Every process that is deployed or has a draft. */
export async function listProcesses(): Promise<Listed[]> {
  const [{ drafts }, deployed] = await Promise.all([get('/v1/drafts'), allDefinitions()]);
  const listed = new Map<string, Listed>(deployed.map(it => [it.key, { ...it, name: it.name ?? it.key }]));
  for (const draft of drafts.filter(it => it.version || it.deployed_version)) {
    const key = draft.definition_key;
    const known = listed.get(key);
    listed.set(key, { ...known, key, name: draft.name || known?.name || key, version: draft.deployed_version, draft });
  }
  listed.delete(AGREEMENT_KEY);
  return [...listed.values()];
}

/** A key that no process has. Nobody needs to read it, so a name without Latin letters gives a plain one. */
export async function freeKey(wanted: string) {
  const stem =
    /[a-z][a-z0-9-]*/
      .exec(wanted.toLowerCase().replace(/[^a-z0-9]+/g, '-'))?.[0]
      .slice(0, 40)
      .replace(/-$/, '') ?? 'process';
  const taken = new Set((await listProcesses()).map(it => it.key));
  let key = stem;
  for (let count = 2; taken.has(key); count++) key = `${stem}-${count}`;
  return key;
}

/** Makes the draft of a new process, and opens it. */
export async function begin(key: string, [main, ...others]: File[]) {
  await store(key, { main, others, cases: [] }, 0, 0);
  closeDialog();
  go(pathOf(key, 'flow'));
}

function Name() {
  return (
    <Labelled label={t('Name of the process', '流程名称')}>
      <input class="in" name="name" required autofocus pattern=".*\S.*" maxLength={100} />
    </Labelled>
  );
}

export function FromNothing() {
  const act = async (fields: FormData) => {
    const name = String(fields.get('name')).trim();
    const key = await freeKey(name);
    await begin(key, [{ name: `${key}.bpmn`, xml: emptyFile(key, name) }]);
  };
  return (
    <Asking title={t('Start from scratch', '从空白开始')} confirm={t('Create', '创建')} act={act}>
      <Name />
    </Asking>
  );
}

async function beginCopy(files: File[], of: string, name: string) {
  const key = await freeKey(name);
  const [main, ...others] = await withOwnKeys(files, of, key);
  const renamed = read(renameProcess(read(main.xml, of), key), key);
  await begin(key, [{ name: `${key}.bpmn`, xml: change(renamed, key, it => void (it.name = name)) }, ...others]);
}

export function FromCopy() {
  const all = useLoad(listProcesses, []).data ?? [];
  const act = async (fields: FormData) => {
    const { key: definition_key, draft } = all.find(it => it.key === fields.get('key'))!;
    const { main, others } = draft?.version
      ? contentOf(await get('/v1/drafts/{definition_key}', { definition_key }))
      : {
          main: { name: '', xml: (await get('/v1/definitions/{definition_key}', { definition_key })).xml },
          others: [],
        };
    await beginCopy([main, ...others], definition_key, String(fields.get('name')).trim());
  };
  return (
    <Asking title={t('Copy a process', '复制现有流程')} confirm={t('Copy', '复制')} act={act}>
      <Labelled label={t('Which one', '复制哪一个')}>
        <select class="in" name="key" required>
          {all.map(it => (
            <option value={it.key}>{it.name}</option>
          ))}
        </select>
      </Labelled>
      <Name />
    </Asking>
  );
}

/** The file has the key of a process that is there already. */
function Taken({ files: [main, ...others], by }: { files: File[]; by: Listed }) {
  const [isCopy, setCopy] = useState(false);
  const act = async (fields: FormData) => {
    if (isCopy) return beginCopy([main, ...others], by.key, String(fields.get('name')).trim());
    const old = by.draft?.version
      ? contentOf(await get('/v1/drafts/{definition_key}', { definition_key: by.key }))
      : undefined;
    const kept = old?.others.filter(it => !others.some(other => other.name === it.name)) ?? [];
    await store(
      by.key,
      { main, others: [...kept, ...others], cases: old?.cases ?? [] },
      by.draft?.version ?? 0,
      by.version,
    );
    closeDialog();
    go(pathOf(by.key, 'flow'));
  };
  return (
    <Asking
      title={t(`This file belongs to “${by.name}”`, `这个文件属于“${by.name}”`)}
      confirm={t('Open', '打开')}
      act={act}
    >
      <div>
        <Pick group="as" isOn={!isCopy} onPick={() => setCopy(false)}>
          {t(
            'It becomes the draft of that process. What runs stays as it is.',
            '作为该流程的草稿。正在运行的版本不变。',
          )}
        </Pick>
        <Pick group="as" isOn={isCopy} onPick={() => setCopy(true)}>
          {t('It becomes a new process.', '作为一个新流程。')}
        </Pick>
      </div>
      {isCopy && <Name />}
    </Asking>
  );
}

/** Opens a BPMN file. Other files that were chosen with it are published with it. */
export async function fromFiles(chosen: globalThis.File[]) {
  try {
    const all = await Promise.all(
      chosen.map(async it => ({ name: it.name, xml: decode(new Uint8Array(await it.arrayBuffer())) })),
    );
    const files = all.sort((a, b) => +/\.dmn$/i.test(a.name) - +/\.dmn$/i.test(b.name));
    const { id } = read(files[0].xml);
    const by = (await listProcesses()).find(it => it.key === id);
    if (by) openDialog(<Taken files={files} by={by} />);
    else await begin(id, files);
  } catch (error) {
    toast({ words: `${chosen[0].name}: ${(error as Error).message}`, isBad: true });
  }
}
