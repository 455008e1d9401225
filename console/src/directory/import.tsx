// The import of a file. What would change stored entries is shown before it is done.

import { useState } from 'preact/hooks';
import { Asking, refusal, Telling, textIn } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import { Labelled } from '../kit/parts';
import { t } from '../words';
import { importFile } from './changes';
import { Changes, Result } from './preview';
import { saveStaffTemplate } from './staff-template';

/** A browser reads a file only as it was when it was chosen. */
const CHANGED = t('The file has changed since you chose it. Choose it again.', '文件在选择之后有改动，请重新选择。');

/** If it `previews`, it also shows a file that only adds, and offers no removals. */
export function Import({ previews }: { previews?: boolean }) {
  const [replaces, setReplaces] = useState(false);
  const act = async (fields: FormData) => {
    const file = fields.get('file') as File;
    const query = {
      resource: file.name,
      adds_departments: 'true',
      replace: String(replaces),
      removes_max: textIn(fields, 'removes_max') || '0',
    };
    // The bytes are read once, so that what is imported is what was shown.
    const content = new Blob([await file.arrayBuffer().catch(() => Promise.reject(refusal(CHANGED)))]);
    const type = /\.json$/i.test(file.name) ? 'application/json' : 'application/octet-stream';
    const plan = await importFile(content, type, { ...query, dry_run: 'true' });
    const carryOut = async () => {
      const reply = await importFile(content, type, query);
      openDialog(
        <Telling title={t(`${file.name} is imported`, `已导入${file.name}`)}>
          <Result of={reply} plan={plan} />
        </Telling>,
      );
    };
    const onlyAdds = plan.changes.every(it => it.action === 'add');
    if (onlyAdds && !previews && !fields.has('shows')) return carryOut();
    openDialog(
      <Asking
        title={t(`What ${file.name} would change`, `${file.name}的导入预览`)}
        confirm={t('Import', '导入')}
        destroys={plan.removed > 0}
        act={carryOut}
      >
        <Result of={plan} plan={plan} />
        <Changes of={plan} />
      </Asking>,
    );
  };
  return (
    <Asking
      title={t('Import a file', '导入文件')}
      confirm={previews ? t('Preview', '预览') : t('Import', '导入')}
      destroys={replaces}
      act={act}
    >
      <p class="q">
        {t(
          'Each entry of the file replaces the one with its id. If anything is wrong, nothing is imported. A table needs a row that names its columns:',
          '工号或部门编号相同的，会覆盖原有内容；只要有错误，就不导入任何内容。表格中要有一行列名：',
        )}
      </p>
      <p class="verbatim">
        {t(
          'ID,Name,Department,Manager,Groups\nann,Ann Lee,Sales/North,bob,clerks;board',
          '工号,姓名,部门,直属上级,用户组\n1002,李安,销售部/华北,王芳,财务；人事',
        )}
      </p>
      <div>
        <button type="button" class="btn" onClick={saveStaffTemplate}>
          {t('Download the template', '下载模板')}
        </button>
      </div>
      <Labelled label={t('Excel workbook, JSON or CSV', 'Excel工作簿、JSON或CSV')}>
        <input
          class="in"
          type="file"
          name="file"
          accept=".xlsx,.csv,.tsv,.txt,.json,.zip"
          required
          onClick={it => (it.currentTarget.value = '')}
        />
      </Labelled>
      <label class="ticked" hidden={previews}>
        <input type="checkbox" name="shows" />
        {t('Show the changes first, even if the file only adds', '即使只有新增，也先显示变化')}
      </label>
      <label class="ticked" hidden={previews}>
        <input type="checkbox" checked={replaces} onChange={it => setReplaces(it.currentTarget.checked)} />
        {t('Remove people and departments that are not in the file', '删除文件中没有的人员和部门')}
      </label>
      {replaces && (
        <Labelled label={t('How many may be removed, if more than a tenth', '超过十分之一时，最多允许删除的数量')}>
          <input class="in" type="number" min={0} name="removes_max" />
        </Labelled>
      )}
    </Asking>
  );
}
