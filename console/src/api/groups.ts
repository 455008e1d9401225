// The directory has no names for groups. Those that the engine and the templates name get words here.

import { t } from '../words';

const GROUPS: Record<string, string> = {
  '*': t('everybody', '所有人'),
  admin: t('Administrators', '流程管理员'),
  archive: t('Archive', '档案室'),
  board: t('The board', '管理层'),
  directors: t('Chief executive', '总经理'),
  finance: t('Finance', '财务'),
  heads: t('Heads of departments', '部门负责人'),
  law: t('Legal', '法务'),
  managers: t('Managers', '经理'),
  personnel: t('HR', '人事'),
  quality: t('Quality', '质量'),
  'seal-keepers': t('Keeper of the seal', '印章保管人'),
  'time-keeping': t('Timekeeping', '考勤'),
};

export const groupName = (id: string) => (Object.hasOwn(GROUPS, id) ? GROUPS[id] : id);
