// The form of a step, as its holder has it: first what may be read, then what may be filled in.

import type { Variables } from '../api/client';
import { t } from '../words';
import { isEmpty, valueOf, type Field } from './fields';
import { Form, type FormProps } from './form';

interface Props extends FormProps {
  /** The values as they were before anything was typed. */
  held: Variables;
  /** A field with this text is left out, because the page has it as its title. */
  title?: string | null;
  /** True for the initiator, who reads the results among the fields that give them. */
  isRequest?: boolean;
  /** True for the form of a node, which keeps the order that its author gave it. */
  isInOrder?: boolean;
}

/** Its `fields` come from `fieldsAt`. */
export function WorkForm({ held, title, isRequest, isInOrder, ...props }: Props) {
  if (isInOrder) return <Form {...props} fields={props.fields.map(it => ({ ...it, of_node: true }))} />;
  const isTyped = (field: Field) =>
    !field.isLocked && field.type && (!(field.calculate || field.type === 'note') || isRequest);
  const hasValue = (it: Field) =>
    it.type === 'note' || !isEmpty(valueOf(held, it.name)) || (it.calculate && !isEmpty(props.calculated?.[it.name]));
  const read = props.fields.filter(
    it =>
      !isTyped(it) && (props.marks?.[it.name] || (hasValue(it) && !(it.type === 'text' && held[it.name] === title))),
  );
  // The amount is what people look for first.
  const amount = read.findIndex(it => it.type === 'money' && !it.section);
  if (amount > 0) read.unshift(...read.splice(amount, 1));
  const written = props.fields.filter(it => isTyped(it) && !props.absent?.includes(it.name));
  return (
    <>
      <Form {...props} fields={read} values={held} onChange={undefined} problems={undefined} />
      {written.length > 0 && <h2 class="yours">{t('For you to fill in', '由你填写')}</h2>}
      <Form {...props} fields={written} />
    </>
  );
}
