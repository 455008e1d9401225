// Makes a field of what somebody types or pastes: its label, its kind, and the name of its variable.

import { isChinese, t } from '../../words';

export const KINDS: Record<string, string> = {
  text: t('Text', '文字'),
  longtext: t('Long text', '多行文字'),
  number: t('Number', '数字'),
  money: t('Money', '金额'),
  percent: t('Percent', '百分比'),
  date: t('Date', '日期'),
  datetime: t('Date and time', '日期时间'),
  time: t('Time of day', '时刻'),
  range: t('Period', '起止时间'),
  yesno: t('Yes or no', '是或否'),
  choice: t('Choice', '选项'),
  people: t('Person', '人员'),
  department: t('Department', '部门'),
  files: t('Files', '附件'),
  pictures: t('Pictures', '图片'),
  table: t('Table', '表格'),
  request: t('Linked request', '关联申请'),
  lookup: t('External options', '外部选项'),
  phone: t('Phone', '电话'),
  address: t('Address', '地址'),
  account: t('Bank account', '银行账号'),
  note: t('Note', '说明文字'),
};

export const USUAL_CURRENCY = isChinese ? 'CNY' : 'EUR';

export interface Guess {
  label: string;
  type: string;
  isRequired: boolean;
  /** The options of a choice, or the columns of a table. */
  listed: string[];
}

/** The first kind with a word of the label wins. The last word of a label says most, so most rules end there. */
const SIGNS: [string, RegExp][] = [
  ['yesno', /^(is|has|needs?) |\?$|^是否|[吗？]$/],
  ['percent', /%|\b(percent(age)?|ratio)\b|百分比|比例|率$/],
  ['phone', /\b(phone|mobile)( number)?$|(电话|手机号?)(号?码)?$/],
  ['account', /\b(bank account|iban)( number)?$|(银行账号|银行卡号|收款账号)$/],
  ['address', /(?<!(mail|ip|web) )\baddress$|(?<!邮箱|邮件|ip|网页)地址$/],
  ['request', /^(linked|related) |^关联.*(申请|审批|单)$/],
  ['text', /\b(name|code|id|no\.?|address)$|(?<!^)\bnumber$|(名称?|编?号|号码|地址)$/],
  ['range', /\bperiod$|(起止(时间|日期)|时间段|期间)$/],
  ['datetime', /\b(start|end|arrival|departure) time$|(开始|结束|出发|到达)时间$/],
  ['date', /\bdate\b|\b(deadline|until|from|day|by|on)$|(日期|时间|期限|日|期至)$/],
  ['number', /^number\b|\b(quantity|qty|units|count|days|hours|copies|weight)$|(数量?|时长|重量)$/],
  [
    'money',
    /\b(amount|price|costs?|sum|total|fee|budget|salary)$|^(amount|price)\b|金额|(价格?|费用?|预算|[小合总]计|工资)$/,
  ],
  ['pictures', /\b(photos?|pictures?)$|(照片|图片|截图)$/],
  ['files', /\b(files?|attachments?|receipts?|documents?)$|(附件|文件|发票|凭证)$/],
  ['department', /\b(department|team)$|部门$/],
  ['people', /\b(person|people|owner|manager|colleague|employee|deputy)$|(人员?|员工|经理)$/],
  ['table', /\b(items|lines|list)$|(明细|清单|列表)$/],
  ['longtext', /\b(reason|description|notes?|remarks?|comments?|details|purpose)$|(事由|原因|说明|备注|描述|用途)$/],
  ['choice', /\b(type|kind|category)$|(类型|类别|方式|种类)$/],
];

const REQUIRED = /\s+\(?required\)?$|\s*[(（]?必填[)）]?$|\s*\*$|^\*\s*/i;

/** "Delivery date required" is a date that must be filled in, and "Payment: cash, card" is a choice. */
export function guess(text: string): Guess {
  const words = text.trim().replace(REQUIRED, '');
  const [label, list = ''] = words.split(/\s*[:：]\s*(.*)/);
  const listed = [...new Set(list.split(/\s*[,，、]\s*/).filter(Boolean))];
  const plain = label.toLowerCase().replace(/\s*[(（][^%]*[)）]$/, '');
  const signed = SIGNS.find(([, sign]) => sign.test(plain))?.[0] ?? 'text';
  const type = listed.length && signed !== 'table' ? 'choice' : signed;
  return { label, type, isRequired: words !== text.trim(), listed };
}

/** The heads in text from a spreadsheet: its first row, or its only column. */
export function headsIn(text: string) {
  const rows = text.split(/\r?\n/).filter(it => it.trim());
  return (rows[0]?.includes('\t') ? rows[0].split('\t') : rows).map(it => it.trim()).filter(Boolean);
}

/** Words that mean something else in an expression. */
const TAKEN = `decision decisions initiator item and or not in if then else for return some every satisfies between
  instance of function external null true false date time duration string number sum count min max mean list contains
  now today floor ceiling abs all any product index reverse sort split context range is before after during`.split(
  /\s+/,
);
/** A name has at most 64 bytes. This leaves room for a number at its end. */
const STEM_BYTES_MAX = 56;

/** A name for a variable that is not taken. It keeps Chinese characters, because an expression can read them. */
export function nameFor(label: string, taken: Set<string>) {
  const letters = label.normalize('NFKD').replace(/\p{M}/gu, '').normalize('NFC').toLowerCase();
  const stem = [...(letters.match(/[\p{L}\d]+/gu) ?? ['field']).join('_').replace(/^\d/, 'field_$&')];
  while (new TextEncoder().encode(stem.join('')).length > STEM_BYTES_MAX) stem.pop();
  for (let number = 1; ; number++) {
    const name = stem.join('') + (number > 1 ? `_${number}` : '');
    if (!taken.has(name) && !TAKEN.includes(name)) return name;
  }
}
