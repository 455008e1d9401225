// The settings that only one kind of field has.

import type { ComponentChildren } from 'preact';
import { allDefinitions } from '../../api/known';
import { useLoad } from '../../api/live';
import { t } from '../../words';
import { edit } from '../draft';
import { Pick, say, Typed, type Option } from '../sentence';
import { setAttributes } from './changes';
import type { Field } from './fields';

const OFFICE_HOURS = '09:00-12:00, 13:00-18:00';
const PART = /\d\d?:\d\d\s*-\s*\d\d?:\d\d/.source;

const set = (field: Field, attributes: Parameters<typeof setAttributes>[2]) =>
  edit(it => setAttributes(it, field, attributes));

/** An attribute with a few values. The first is what the engine takes if the file says nothing. */
export function oneOf(field: Field, name: string, label: string, options: Option[]) {
  const [[usual]] = options;
  const onChange = (it: string) => set(field, { [name]: it !== usual && it });
  return <Pick label={label} value={field.attributes[name] ?? usual} options={options} onChange={onChange} />;
}

function rangeParts(field: Field) {
  const { unit = 'days', hours = '', everyDay } = field.attributes;
  const units: Option[] = [
    ['days', t('In whole days', '按天')],
    ['halfdays', t('In half days', '按半天')],
    ['hours', t('In hours', '按小时')],
  ];
  const setUnit = (it: string) =>
    set(field, {
      unit: it !== 'days' && it,
      hours: it === 'hours' && (hours || (everyDay !== 'true' && OFFICE_HOURS)),
    });
  const wrong = t(`Write them like ${OFFICE_HOURS}.`, `请按 ${OFFICE_HOURS} 的格式填写。`);
  return [
    <Pick label={t('Unit', '最小单位')} value={unit} options={units} onChange={setUnit} />,
    oneOf(field, 'everyDay', t('Days that count', '时长计算'), [
      ['false', t('Only working days count', '只计工作日')],
      ['true', t('Every day counts', '按自然日计算')],
    ]),
    unit === 'hours' &&
      say(
        'Hours that count: {0}',
        '计时时段：{0}',
        <Typed
          label={t('Hours that count', '计时时段')}
          value={hours}
          none={t('all day', '全天')}
          check={it => Boolean(it) && !new RegExp(`^${PART}(\\s*[,，]\\s*${PART})*$`).test(it) && wrong}
          onChange={it => set(field, { hours: it })}
        />,
      ),
  ];
}

function Processes({ field }: { field: Field }) {
  const all = useLoad(allDefinitions, []).data ?? [];
  return (
    <Pick
      label={t('Process', '可关联的流程')}
      value={field.attributes.process ?? ''}
      options={[['', t('any process', '全部流程')], ...all.map((it): Option => [it.key, it.name ?? it.key])]}
      onChange={it => set(field, { process: it })}
    />
  );
}

/** The sentences of a field that follow from its kind. */
export function partsOfKind(field: Field): ComponentChildren[] {
  switch (field.type) {
    case 'range':
      return rangeParts(field);
    case 'money':
      return [
        oneOf(field, 'capitals', t('Chinese capitals', '大写金额'), [
          ['false', t('Digits only', '不显示大写')],
          ['true', t('Also in Chinese capitals', '显示大写')],
        ]),
      ];
    case 'request':
      return [
        say('Requests of {0}', '可关联：{0}', <Processes field={field} />),
        oneOf(field, 'approved', t('State', '状态'), [
          ['false', t('In any state', '不限状态')],
          ['true', t('Only approved ones', '仅限已通过')],
        ]),
      ];
    case 'lookup':
      return [
        say(
          'Options from the endpoint {0}',
          '选项来自接口：{0}',
          <Typed
            label={t('Endpoint', '接口')}
            value={field.attributes.endpoint ?? ''}
            hint={t('Its name in the configuration of the server.', '服务器配置中的接口名称，请询问管理员。')}
            onChange={it => set(field, { endpoint: it })}
          />,
        ),
      ];
    default:
      return [];
  }
}
