// The sentences about the printed sheet of a request. Each field says itself whether it is printed.

import { t } from '../../words';
import { say, Typed } from '../sentence';
import { always, oneOf, PRINT, rare, type Section, type Sheet } from './sheet';

export function printSection(sheet: Sheet): Section {
  const spot = sheet.rule(PRINT);
  const typed = (name: string, none: string) => (label: string) =>
    Typed({ label, none, value: spot.get(name), onChange: it => spot.set({ [name]: it || undefined }) });
  const topic = t('Decisions on paper', '打印的审批记录');
  const record = oneOf(spot, 'record', topic, [
    ['timeline', t('the whole time line', '完整的审批记录')],
    ['signatures', t('a box for each approver', '审批人签字栏')],
    ['none', t('no decisions', '不附审批记录')],
  ]);
  const heading = typed('heading', t('the name of the process', '流程名称'));
  const footer = typed('footer', t('nothing', '无'));
  return {
    title: t('On paper', '打印'),
    lines: [
      always(
        rare(
          spot,
          'heading',
          t('Printed heading', '打印标题'),
          ['Under the company’s name stands {0}', '公司名称下方的标题是{0}'],
          heading,
        ),
      ),
      { topic, says: say('Under the form: {0}', '表单下方：{0}', record), isUsual: !spot.get('record') },
      rare(spot, 'footer', t('Printed footer', '打印页脚'), ['At the end stands {0}', '页脚：{0}'], footer),
    ],
  };
}
