// Finds the step at which the initiator fills in the form, if the process begins with one. The start page
// does this step too, so that nobody submits twice.

import { rightsOf, type Right } from '../form/fields';

const QUORATE = 'https://quorate.dev/bpmn';

export function firstStepOf(xml: string, key: string) {
  const file = new DOMParser().parseFromString(xml, 'text/xml');
  const process = [...file.getElementsByTagNameNS('*', 'process')].find(it => it.id === key);
  const nodes = [...(process?.children ?? [])];
  const starts = nodes.filter(it => it.localName === 'startEvent');
  const lines = nodes.filter(it => starts.some(start => start.id === it.getAttribute('sourceRef')));
  const step = lines.length === 1 && nodes.find(it => it.id === lines[0].getAttribute('targetRef'));
  if (!step) return;
  const all = (name: string) => [...step.getElementsByTagNameNS(QUORATE, name)];
  const people = all('participant');
  if (step.localName !== 'userTask' || people.length !== 1 || people[0].getAttribute('initiator') !== 'true') return;
  // A step with a form of Camunda shows it on its own page.
  const links = [...step.attributes].some(it => it.localName === 'formRef' || it.value.startsWith('camunda-forms:'));
  if (links || step.getElementsByTagNameNS('*', 'formDefinition').length) return;
  const fields = all('field').flatMap(it =>
    it
      .getAttribute('name')!
      .split(',')
      .map(name => ({ name: name.trim(), access: it.getAttribute('access') as Right })),
  );
  const other_fields = fields.find(it => it.name === '*')?.access ?? 'write';
  return { node: step.id, rightOf: rightsOf({ fields, other_fields }) };
}
