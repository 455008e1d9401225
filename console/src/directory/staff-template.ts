// The empty staff list to fill in. The import passes over what a head has in brackets.

import { saveWorkbook } from '../kit/workbook';
import { t } from '../words';

export const saveStaffTemplate = () =>
  saveWorkbook(t('Staff list', '员工名单'), [
    {
      name: t('People', '员工'),
      columns: [
        [t('Username (required)', '工号（必填，即用户名）'), 26],
        [t('Name', '姓名'), 16],
        [t('Department (such as Sales/North)', '部门（如：销售部/华北区）'), 32],
        [t('Manager (name or username)', '直属上级（姓名或工号）'), 28],
        [t('Job title', '职位'), 16],
        [t('Email', '邮箱'), 26],
        [t('Groups (with ; between them)', '用户组（多个用分号隔开）'), 28],
        [t('Disabled (yes or empty)', '已离职（填“是”或留空）'), 26],
      ],
      rows: [],
    },
    {
      name: t('Departments', '部门'),
      columns: [
        [t('Department ID (required)', '部门编号（必填）'), 26],
        [t('Department name', '部门名称'), 22],
        [t('Parent department', '上级部门'), 22],
        [t('Head (name or username)', '部门负责人（姓名或工号）'), 28],
      ],
      rows: [],
    },
  ]);
