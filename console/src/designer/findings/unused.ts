// Files of the draft that no step uses. They stay until somebody takes them out, because a cut step may be pasted again.

import { joined, t } from '../../words';
import type { File } from '../content';
import { idOf } from '../file/graph';
import { get } from '../file/xml';
import { unusedBy } from '../uses';
import { quoted, type Finding } from './finding';

export function unusedFiles(xml: string, others: File[]): Finding[] {
  return unusedBy(xml, others).map(({ file, offered }) => {
    const title = quoted(joined(offered.map(it => get(it, 'name') || idOf(it))) || file.name);
    return {
      isError: false,
      words: t(`No step uses ${title}, but it is published too.`, `没有环节用到${title}，但它仍会一起发布。`),
      repair: { words: t('Remove it from the draft', '从草稿中移除'), removes: file.name },
    };
  });
}
