// The templates. Their files have each word in both languages, as «English|中文».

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
