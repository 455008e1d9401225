// The sentences that say how the start page offers a process: its group, its icon and its description.

import { EMBLEMS } from '../../kit/emblem';
import { t } from '../../words';
import { Pick, Typed, type Option } from '../sentence';
import { always, LISTING, rare, type Section, type Sheet } from './sheet';

/** The server takes no more. */
const [GROUP_CHARACTERS_MAX, DESCRIPTION_CHARACTERS_MAX] = [40, 200];
/** The groups of the templates. Any other one can be typed. */
const GROUPS = [t('Attendance', '考勤'), t('Finance', '财务'), t('Office', '行政'), t('People', '人事')];

export function listingSection(sheet: Sheet): Section {
  const spot = sheet.rule(LISTING);
  const bound = (name: string) => ({
    value: spot.get(name),
    onChange: (it: string) => spot.set({ [name]: it.trim() || undefined }),
  });
  const group = (label: string) =>
    Pick({
      ...bound('group'),
      label,
      none: t('Other', '其他'),
      nameOf: it => it,
      options: [['', t('Other', '其他')], ...GROUPS.map((it): Option => [it, it])],
      other: it => ([...it].length <= GROUP_CHARACTERS_MAX ? it : undefined),
      placeholder: t('Choose a group, or type one', '选择或输入分组'),
    });
  const icon = (label: string) =>
    Pick({
      ...bound('icon'),
      label,
      none: EMBLEMS.document[0],
      options: Object.entries(EMBLEMS).map(([name, [words]]): Option => [name, words]),
    });
  const description = (label: string) =>
    Typed({
      ...bound('description'),
      label,
      none: t('none', '无'),
      hint: t('Tell people what it is for.', '告诉发起人这个流程用来做什么。'),
      check: it =>
        [...it].length > DESCRIPTION_CHARACTERS_MAX &&
        t(`Write at most ${DESCRIPTION_CHARACTERS_MAX} characters.`, `最多 ${DESCRIPTION_CHARACTERS_MAX} 个字。`),
    });
  return {
    title: t('On the start page', '在发起页'),
    lines: [
      rare(spot, 'group', t('Heading', '分组'), ['It is listed under {0}', '放在{0}分组'], group),
      rare(spot, 'icon', t('Icon', '图标'), ['Icon: {0}', '图标：{0}'], icon),
      rare(spot, 'description', t('Description', '简介'), ['Description: {0}', '简介：{0}'], description),
    ].map(always),
  };
}
