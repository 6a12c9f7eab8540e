// Runs actions after a short delay in which they can be cancelled, and shows their outcome.

import type { VNode } from 'preact';
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { isSameAction, type Action } from '../actions.ts';
import { ask } from './ask.ts';
import { refreshPolls } from './live.ts';
import { Command } from './parts.tsx';

const MOMENT_S = 5;
/** How long a success message stays. An error stays until the user closes it. */
const DONE_MS = 6_000;

interface Step {
  /** An action that is under way can neither be cancelled nor started again. */
  readonly type: 'waiting' | 'underway' | 'done';
  readonly action: Action;
}

interface Failure {
  readonly action: Action;
  readonly why: string;
}

/** The state of the last action. */
const current = signal<Step | undefined>(undefined);
const failures = signal<readonly Failure[]>([]);

/** Runs an action. Another action that was started meanwhile continues unaffected. */
async function carryOut(action: Action): Promise<void> {
  const { method, path, body, type } = action;
  const step: Step = { type: 'underway', action };
  if (current.value?.action === action) current.value = step;
  failures.value = failures.value.filter((one) => !isSameAction(one.action, action));
  try {
    await ask(path, { method, ...(body !== undefined && { body }), ...(type && { type }) });
    if (current.value === step) current.value = { type: 'done', action };
    refreshPolls();
  } catch (error) {
    if (current.value === step) current.value = undefined;
    failures.value = [...failures.value, { action, why: (error as Error).message }];
  }
}

/** Starts an action's countdown. An action that is still waiting runs at once. */
export function begin(action: Action): void {
  const before = current.value;
  current.value = { type: 'waiting', action };
  if (before?.type === 'waiting' && !isSameAction(before.action, action))
    void carryOut(before.action);
}

function Waiting({ action }: { action: Action }): VNode {
  const [seconds, setSeconds] = useState(MOMENT_S);
  useEffect(() => {
    const timer = setTimeout(() => {
      if (seconds > 1) setSeconds(seconds - 1);
      else void carryOut(action);
    }, 1_000);
    return () => clearTimeout(timer);
  }, [action, seconds]);
  return (
    <>
      <p>
        <b>{action.doing}</b> <span aria-hidden="true">in {seconds} s</span>
      </p>
      <button type="button" class="strong" onClick={() => (current.value = undefined)}>
        Cancel
      </button>
      <button type="button" onClick={() => void carryOut(action)}>
        Now
      </button>
      <Command line={action.command} />
    </>
  );
}

function Failed({ failure }: { failure: Failure }): VNode {
  const close = (): void => {
    failures.value = failures.value.filter((one) => one !== failure);
  };
  return (
    <div class="failure">
      <p>
        <b>{failure.action.doing} failed.</b> {failure.why}
      </p>
      <button type="button" onClick={close}>
        Close
      </button>
    </div>
  );
}

export function ActionBar(): VNode {
  const step = current.value;
  useEffect(() => {
    if (step?.type !== 'done') return undefined;
    const timer = setTimeout(() => {
      if (current.value === step) current.value = undefined;
    }, DONE_MS);
    return () => clearTimeout(timer);
  }, [step]);
  return (
    <div class="action-status" role="status">
      {failures.value.map((failure) => (
        <Failed key={failure.action.command} failure={failure} />
      ))}
      {step?.type === 'waiting' && <Waiting key={step.action.command} action={step.action} />}
      {step?.type === 'underway' && <p>{step.action.doing}…</p>}
      {step?.type === 'done' && <p>{step.action.done}.</p>}
    </div>
  );
}
