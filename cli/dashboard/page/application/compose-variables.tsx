// The variables of a Compose service, by their names. Their values are hidden until the user asks for them.

import type { Container, Secret } from 'kubernetes-types/core/v1.d.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { variablesIn, variablesSecretOf } from '../../application/compose-variables.ts';
import { plural } from '../../health.ts';
import { plainText } from '../../plain-text.ts';
import { apiPath } from '../../route.ts';
import type { Workload } from '../../workloads.ts';
import { ask } from '../ask.ts';
import { Opener, VariableForm } from './edit-forms.tsx';
import { useLoaded, useMay } from './hooks.ts';

interface Target {
  readonly workload: Workload;
  readonly container: Container;
}

/** Empty for a service without variables, and undefined while it is loading. */
function useVariables({ workload, container }: Target): Secret | Error | undefined {
  const name = variablesSecretOf(workload, container);
  const loaded = useLoaded(
    name ?? '',
    async (signal): Promise<{ name: string | undefined; found: Secret | Error }> => ({
      name,
      found:
        name === undefined
          ? {}
          : await ask<Secret>(apiPath('Secret', workload.namespace, name)!, { signal }).catch(
              (error: Error) => error,
            ),
    }),
  );
  // A second change must not start from the Secret before the first.
  return loaded?.name === name ? loaded?.found : undefined;
}

export function VariableCount(target: Target): VNode {
  const secret = useVariables(target);
  const { env = [] } = target.container;
  const isKnown = secret !== undefined && !(secret instanceof Error);
  return <>{isKnown ? plural(variablesIn(secret).size + env.length, 'variable') : 'Variables'}</>;
}

export function ComposeVariables({ mayChange, ...target }: Target & { mayChange: boolean }): VNode {
  const secret = useVariables(target);
  const [isShown, setShown] = useState(false);
  const mayStore =
    useMay({ verb: 'create', resource: 'secrets', namespace: target.workload.namespace }) === true;
  const isEditable = mayChange && mayStore;
  if (secret === undefined) return <h3 aria-busy="true">Variables</h3>;
  if (secret instanceof Error)
    return (
      <>
        <h3>Variables</h3>
        <p class="soft">They are in a Secret, which could not be read: {secret.message}</p>
      </>
    );
  const variables = [...variablesIn(secret)];
  return (
    <>
      <h3>Variables</h3>
      <dl>
        {variables.map(([name, value]) => (
          <div key={name}>
            <dt>
              <code>{name}</code>
            </dt>
            <dd>
              {isShown ? <code>{plainText(value)}</code> : <span class="soft">••••••</span>}
              {isEditable && (
                <Opener
                  of={name}
                  form={(onClose) => (
                    <VariableForm {...target} {...{ name, onClose }} stored={secret} />
                  )}
                />
              )}
            </dd>
          </div>
        ))}
      </dl>
      <div class="buttons">
        {variables.length > 0 && (
          <button type="button" class="app-change" onClick={() => setShown(!isShown)}>
            {isShown ? 'Hide values' : 'Show values'}
          </button>
        )}
        {isEditable && (
          <Opener
            text="Add a variable"
            of={`to ${target.container.name}`}
            form={(onClose) => <VariableForm {...target} stored={secret} onClose={onClose} />}
          />
        )}
      </div>
    </>
  );
}
