// The versions of a process or decision, with their running instances.

import type { ComponentChildren } from 'preact';
import { may } from '../api/session';
import { openDialog } from '../kit/dialog';
import { Refusal } from '../kit/parts';
import { number, t, when } from '../words';
import { Migrate } from './migrate';
import { useCounts, useVersions, type Deployed } from './shelf';

export const versionWords = (version: number) => t(`Version ${version}`, `第${version}版`);

interface Props {
  /** The newest version. */
  of: Deployed;
  shown?: number;
  onShow?(version: number): void;
  /** The button that compares with this version. */
  compare(version: number): ComponentChildren;
}

export function Versions({ of, shown, onShow, compare }: Props) {
  const { data: versions = [], problem } = useVersions(of);
  const counts = useCounts(of, true);
  const row = ({ version, deployed_at, resource }: Deployed) => {
    const running = counts?.versions.find(it => it.version === version)?.running ?? 0;
    const instances = `/operate/instances?q=${encodeURIComponent(`process:${of.key} version:${version} state:running`)}`;
    const migrate = () => openDialog(<Migrate of={of} from={version} />);
    return (
      <tr key={version} class={version === shown && versions.length > 1 ? 'on' : ''}>
        <td class="strong">
          {onShow ? (
            <button aria-label={versionWords(version)} aria-pressed={version === shown} onClick={() => onShow(version)}>
              {version}
            </button>
          ) : (
            <span>{version}</span>
          )}
          {version === of.version && <span class="tag ma">{t('current', '当前')}</span>}
        </td>
        <td class="q">{when(deployed_at)}</td>
        <td class="q">{resource}</td>
        <td class="r">
          {counts &&
            (running ? (
              <a class="az" href={instances}>
                {number(running)}
                {counts.capped && '+'}
              </a>
            ) : (
              0
            ))}
        </td>
        <td class="r">
          {running > 0 && version < of.version && may('administer', of.key) && (
            <button class="btn bare sm" onClick={migrate}>
              {t('Move instances …', '迁移实例…')}
            </button>
          )}
          {compare(version)}
        </td>
      </tr>
    );
  };
  return (
    <div class="versions scroll" tabIndex={0} role="region" aria-label={t('Versions', '版本')}>
      <Refusal problem={problem?.isOpen ? null : problem} withCode />
      <table>
        <thead>
          <tr>
            <th>{t('Version', '版本')}</th>
            <th>{t('Deployed', '部署时间')}</th>
            <th>{t('File', '文件')}</th>
            {counts ? <th class="r">{t('Running', '运行中')}</th> : <td />}
            <td />
          </tr>
        </thead>
        <tbody>{versions.map(row)}</tbody>
      </table>
    </div>
  );
}
