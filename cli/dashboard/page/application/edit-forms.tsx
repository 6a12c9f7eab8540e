// The forms that change an image, a variable, or a key of a ConfigMap or Secret, without YAML.

import type { ConfigMap, Container, Secret } from 'kubernetes-types/core/v1.d.ts';
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { RemedyRequest } from '../../../../actors/objects/health/finding.ts';
import { canRoll, restartAction } from '../../actions.ts';
import type { Source } from '../../application/configuration.ts';
import { imageRequest, keyRequest, usersOf, variableRequest } from '../../application/edits.ts';
import { PROJECT_LABEL } from '../../applications.ts';
import type { AnyObject } from '../../objects.ts';
import { mergePatch } from '../../requests.ts';
import { apiPath } from '../../route.ts';
import type { Workload } from '../../workloads.ts';
import { ask } from '../ask.ts';
import { Dialog, Failure, useSender } from '../request-button.tsx';
import { useLoaded } from './hooks.ts';
import { composeVariableRequests, variablesIn } from '../../application/compose-variables.ts';

const textIn = (form: FormData, name: string): string => (form.get(name) as string | null) ?? '';
const valueIn = (form: FormData): string | undefined =>
  form.has('remove') ? undefined : textIn(form, 'value');

/** Names and values are not prose. */
const VERBATIM = { autocomplete: 'off', autocapitalize: 'none', spellcheck: false } as const;

interface FormProps {
  readonly title: string;
  /** The object that is changed. */
  readonly object: AnyObject | undefined;
  readonly requestsOf: (form: FormData) => readonly RemedyRequest[];
  readonly onClose: () => void;
  readonly isDisabled?: boolean;
  readonly children: ComponentChildren;
}

/** Stays open with the error if the cluster refuses the change. */
function Form({ title, object, requestsOf, onClose, isDisabled, children }: FormProps): VNode {
  const { state, failure, send } = useSender();
  const save = async (form: FormData): Promise<void> => {
    for (const request of requestsOf(form)) if (!(await send(request))) return;
    onClose();
  };
  const isOfCompose = object?.metadata?.labels?.[PROJECT_LABEL] !== undefined;
  return (
    <Dialog
      title={title}
      label="Save"
      isDisabled={isDisabled === true || state === 'sending'}
      onConfirm={(form) => void save(form)}
      onClose={onClose}
    >
      {children}
      {isOfCompose && (
        <p class="soft">
          Change the Compose project too: its next deployment restores the values that its files
          have.
        </p>
      )}
      <Failure text={failure} />
    </Dialog>
  );
}

interface OpenerProps {
  readonly text?: string;
  /** What the button changes, for screen readers. */
  readonly of: string;
  readonly form: (onClose: () => void) => VNode;
}

export function Opener({ text = 'Change', of, form }: OpenerProps): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        class="app-change"
        aria-label={`${text} ${of}`}
        onClick={() => setOpen(true)}
      >
        {text}
      </button>
      {isOpen && form(() => setOpen(false))}
    </>
  );
}

interface ContainerProps {
  readonly workload: Workload;
  readonly container: Container;
  readonly onClose: () => void;
}

export const ImageForm = ({ workload, container, onClose }: ContainerProps): VNode => (
  <Form
    title={`Change the image of ${workload.name}`}
    object={workload.controller}
    requestsOf={(form) => [imageRequest(workload, container, textIn(form, 'image'))]}
    onClose={onClose}
  >
    <label>
      Image
      <input
        name="image"
        required
        pattern="\s*\S+\s*"
        title="One name, such as nginx:1.27"
        defaultValue={container.image}
        {...VERBATIM}
      />
    </label>
    <p class="soft">Saving starts a rollout.</p>
  </Form>
);

const Removal = ({
  of,
  onChange,
}: {
  of: string;
  onChange?: (isChecked: boolean) => void;
}): VNode => (
  <label class="choice">
    <input
      type="checkbox"
      name="remove"
      onChange={({ currentTarget }) => onChange?.(currentTarget.checked)}
    />{' '}
    Remove {of}
  </label>
);

interface VariableProps extends ContainerProps {
  /** Without a name, the form adds a variable. */
  readonly name?: string;
  /** For a Compose service: the Secret with its variables, which is empty if it has none. */
  readonly stored?: Secret | undefined;
}

const randomSuffix = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(5)), (byte) =>
    byte.toString(16).padStart(2, '0'),
  ).join('');

export function VariableForm({ workload, container, name, stored, onClose }: VariableProps): VNode {
  const requestsOf = (form: FormData): readonly RemedyRequest[] => {
    const change = { name: name ?? textIn(form, 'name').trim(), value: valueIn(form) };
    return stored === undefined
      ? [variableRequest(workload, container, change.name, change.value)]
      : composeVariableRequests(workload, container, stored, { ...change, suffix: randomSuffix() });
  };
  const value =
    stored === undefined
      ? container.env?.findLast((one) => one.name === name)?.value
      : variablesIn(stored).get(name ?? '');
  return (
    <Form
      title={
        name === undefined
          ? `Add a variable to ${workload.name}`
          : `Change ${name} of ${workload.name}`
      }
      object={workload.controller}
      requestsOf={requestsOf}
      onClose={onClose}
    >
      {name === undefined && (
        <label>
          Name
          <input name="name" required {...VERBATIM} />
        </label>
      )}
      <label>
        Value
        <textarea name="value" rows={2} defaultValue={value ?? ''} {...VERBATIM} />
      </label>
      {name !== undefined && <Removal of={name} />}
      <p class="soft">
        Saving starts a rollout.
        {stored === undefined && ` Everybody who can see ${workload.name} can read the value.`}
      </p>
    </Form>
  );
}

interface KeyProps {
  readonly namespace: string;
  readonly source: Source;
  readonly firstKey?: string | undefined;
  /** The workloads that may use the object. */
  readonly neighbours: readonly Workload[];
  readonly onClose: () => void;
}

/** The value of a Secret is never shown. */
export function KeyForm({ namespace, source, firstKey, neighbours, onClose }: KeyProps): VNode {
  const path = apiPath(source.kind, namespace, source.name)!;
  const loaded = useLoaded(path, (signal) =>
    ask<ConfigMap>(path, { signal }).catch((error: Error) => error),
  );
  const object = loaded instanceof Error ? undefined : loaded;
  const keys = Object.keys(object?.data ?? {});
  const [chosen, setChosen] = useState(firstKey);
  const key = chosen ?? keys[0] ?? '';
  const isSecret = source.kind === 'Secret';
  const isNew = !keys.includes(key);
  const users = usersOf(
    source,
    neighbours.filter((one) => one.namespace === namespace),
  ).filter(canRoll);
  const requestsOf = (form: FormData): readonly RemedyRequest[] => [
    keyRequest(namespace, source, isNew ? textIn(form, 'key').trim() : key, valueIn(form)),
    ...(form.has('restart') ? users : []).map((one) => {
      const { doing, path: target, body } = restartAction(one, new Date().toISOString());
      return mergePatch(`The value is saved. ${doing}`, target, body);
    }),
  ];
  const [removes, setRemoves] = useState(false);
  return (
    <Form
      title={`Change ${source.kind} ${source.name}`}
      object={object}
      requestsOf={requestsOf}
      onClose={onClose}
      isDisabled={object === undefined || object.immutable === true}
    >
      {loaded instanceof Error && <Failure text={loaded.message} />}
      {object?.immutable === true && (
        <Failure text={`This ${source.kind} is immutable. Create another one instead.`} />
      )}
      {object !== undefined && (
        <>
          <label>
            Key
            <select
              value={isNew ? '' : key}
              onChange={({ currentTarget }) => setChosen(currentTarget.value)}
            >
              {keys.map((one) => (
                <option key={one}>{one}</option>
              ))}
              <option value="">A new key</option>
            </select>
          </label>
          {isNew && (
            <label>
              Name of the key
              <input name="key" required defaultValue={key} {...VERBATIM} />
            </label>
          )}
          <label key={key}>
            {isSecret ? 'New value' : 'Value'}
            <textarea
              name="value"
              rows={isSecret ? 2 : 6}
              required={isSecret && !removes}
              defaultValue={isSecret ? '' : (object.data?.[key] ?? '')}
              {...VERBATIM}
            />
          </label>
          {!isNew && <Removal of={key} onChange={setRemoves} />}
          {users.length > 0 && (
            <label class="choice">
              <input type="checkbox" name="restart" defaultChecked /> Restart{' '}
              {users.map(({ name }) => name).join(', ')}, so that the change takes effect
            </label>
          )}
        </>
      )}
    </Form>
  );
}
