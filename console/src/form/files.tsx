// Attachments: links to stored files, and the control that stores new ones.

import { signal } from '@preact/signals';
import { useRef, useState } from 'preact/hooks';
import { problemOf, send, type Schema } from '../api/client';
import { explain } from '../api/explain';
import { openDialog } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { t } from '../words';
import type { Attachment } from './fields';
import { canView, isPicture, Thumbnail, Viewer } from './viewer';

const FILE_BYTES_MAX = 15 * 1024 * 1024;
const UPLOAD_MS_MAX = 600_000;

/** How many files are on their way. Nothing is submitted meanwhile. */
export const uploads = signal(0);

export async function store(content: Blob) {
  uploads.value++;
  try {
    const headers = { 'content-type': 'application/octet-stream' };
    return await send<Schema['StoredFile']>('/v1/files', {
      method: 'POST',
      headers,
      body: content,
      signal: AbortSignal.timeout(UPLOAD_MS_MAX),
    });
  } finally {
    uploads.value--;
  }
}

/** A reference is somebody's text, so only stored files and web addresses become links. */
export function addressOf({ name, reference }: Attachment, instance?: string) {
  const digest = /^file:([0-9a-f]{64})$/.exec(reference)?.[1];
  if (digest)
    return `/v1/files/${digest}?${new URLSearchParams({ name, ...(instance && { instance_key: instance }) })}`;
  return /^https?:\/\//.test(reference) ? reference : undefined;
}

interface Props {
  files: Attachment[];
  instance?: string;
  /** Without it, the files are only shown. */
  onChange?(files: Attachment[]): void;
  label?: string;
  /** True if no other files can be added. */
  takesPictures?: boolean;
}

export function Files({ files, instance, onChange, label, takesPictures }: Props) {
  const [wrong, setWrong] = useState('');
  const now = useRef({ files, onChange });
  now.current = { files, onChange };
  const add = async (chosen: File[]) => {
    setWrong('');
    for (const file of chosen) {
      try {
        if (file.size > FILE_BYTES_MAX) throw t('A file may have at most 15 MiB.', '单个文件不能超过15 MiB。');
        if (takesPictures && !isPicture(file.name))
          throw t('Choose a picture, such as a JPG or PNG.', '请选择JPG、PNG等格式的图片。');
        const { reference, digest } = await store(file);
        const others = now.current.files.filter(it => it.digest !== digest);
        now.current.onChange!([...others, { name: file.name, reference, digest }]);
      } catch (error) {
        setWrong(file.name + t(': ', '：') + (typeof error === 'string' ? error : explain(problemOf(error))));
      }
    }
  };
  // The content policy allows no picture from another server.
  const viewable = files.filter(it => canView(it.name) && addressOf(it)?.startsWith('/'));
  const viewOf = (it: Attachment) => ({ name: it.name, address: addressOf(it, instance)! });
  const view = (event: MouseEvent, file: Attachment) => {
    if (!viewable.includes(file) || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    openDialog(<Viewer files={viewable.map(viewOf)} first={viewable.indexOf(file)} />);
  };
  const dropped = (event: DragEvent) => {
    event.preventDefault();
    if (event.type === 'drop') add([...event.dataTransfer!.files]);
  };
  return (
    <div class={`files ${onChange ? 'takes' : ''}`} onDragOver={onChange && dropped} onDrop={onChange && dropped}>
      {files.map(it => (
        <span class="file">
          <a href={addressOf(it, instance)} target="_blank" rel="noreferrer" onClick={event => view(event, it)}>
            {viewable.includes(it) ? <Thumbnail key={it.reference} of={viewOf(it)} /> : <Icon name="file" />}
            <span class="cut">{it.name}</span>
          </a>
          {onChange && (
            <button
              type="button"
              aria-label={t(`Remove ${it.name}`, `移除${it.name}`)}
              onClick={() => onChange(files.filter(other => other !== it))}
            >
              <Icon name="x" />
            </button>
          )}
        </span>
      ))}
      {onChange && (
        <label class="az">
          {uploads.value
            ? t('Sending …', '正在上传…')
            : takesPictures
              ? t('Take or add pictures', '拍照或添加图片')
              : t('Add or drop files', '添加或拖入文件')}
          <input
            type="file"
            multiple
            accept={takesPictures ? 'image/jpeg,image/png,image/gif,image/webp,image/avif,image/bmp' : undefined}
            aria-label={label}
            onChange={it => (add([...it.currentTarget.files!]), (it.currentTarget.value = ''))}
          />
        </label>
      )}
      {wrong && (
        <p class="hint ci" role="alert">
          {wrong}
        </p>
      )}
    </div>
  );
}
