// The templates. Their files have each word in both languages, as «English|中文».

import { t } from '../../words';
import admission from './admission.bpmn';
import contract from './contract.bpmn';
import expense from './expense.bpmn';
import leave from './leave.bpmn';
import limit from './limit.dmn';
import purchase from './purchase.bpmn';
import seal from './seal.bpmn';

/** The files of each, by the end of their name. All keys in them begin with the key of the first. */
export const TEMPLATES: Record<string, Record<string, string>> = {
  expense: { '.bpmn': expense },
  leave: { '.bpmn': leave },
  purchase: { '.bpmn': purchase, '-limit.dmn': limit, '-admission.bpmn': admission },
  contract: { '.bpmn': contract },
  seal: { '.bpmn': seal },
};

export const inLanguage = (text: string, isChinese: boolean) =>
  text.replace(/«(.*?)\|(.*?)»/g, isChinese ? '$2' : '$1');

/** The groups that the templates name. */
export const GROUPS: Record<string, string> = {
  archive: t('Archive', '档案室'),
  board: t('The board', '管理层'),
  directors: t('Chief executive', '总经理'),
  finance: t('Finance', '财务'),
  heads: t('Heads of departments', '部门负责人'),
  law: t('Law', '法务'),
  personnel: t('Personnel', '人事'),
  quality: t('Quality', '质量'),
  'seal-keepers': t('Keeper of the seal', '印章保管人'),
  'time-keeping': t('Time-keeping', '考勤'),
};
