// The templates. Their files have each word in both languages, as «English|中文».

import admission from './admission.bpmn';
import advance from './advance.bpmn';
import clocking from './clocking.bpmn';
import contract from './contract.bpmn';
import expense from './expense.bpmn';
import hiring from './hiring.bpmn';
import leave from './leave.bpmn';
import leaving from './leaving.bpmn';
import limit from './limit.dmn';
import overtime from './overtime.bpmn';
import payment from './payment.bpmn';
import purchase from './purchase.bpmn';
import seal from './seal.bpmn';
import trip from './trip.bpmn';

/** The files of each, by the end of their name. All keys in them begin with the key of the first. */
export const TEMPLATES: Record<string, Record<string, string>> = {
  expense: { '.bpmn': expense },
  leave: { '.bpmn': leave },
  purchase: { '.bpmn': purchase, '-limit.dmn': limit, '-admission.bpmn': admission },
  contract: { '.bpmn': contract },
  seal: { '.bpmn': seal },
  trip: { '.bpmn': trip },
  overtime: { '.bpmn': overtime },
  clocking: { '.bpmn': clocking },
  payment: { '.bpmn': payment },
  advance: { '.bpmn': advance },
  hiring: { '.bpmn': hiring },
  leaving: { '.bpmn': leaving },
};

export const inLanguage = (text: string, isChinese: boolean) =>
  text.replace(/«(.*?)\|(.*?)»/g, isChinese ? '$2' : '$1');
