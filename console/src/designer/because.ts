// The conditions of a deployed process in words, for the pages of those who start and decide it.

import type { Definition } from '../api/known';
import { wordsOfCondition } from './condition';
import { read } from './file/cards';
import { subjectsOf } from './settings/names';

export function conditionsOf({ xml, key }: Definition) {
  const subjects = subjectsOf(read(xml, key));
  return (condition: string) => wordsOfCondition(condition.replace(/^(?!\s*[=$#])/, '= '), subjects);
}
