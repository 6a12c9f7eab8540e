// The Workloads page: a table of workloads with their ready replicas, and a filter field.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { byHealth, plural } from '../health.ts';
import { isFound } from '../row-filter.ts';
import { findLink, workloadLink } from '../route.ts';
import { usageOf, type Usage } from '../usage.ts';
import type { Workload } from '../workloads.ts';
import type { Cluster } from './cluster.ts';
import { HealthMark, markOf } from './marks.tsx';
import { Heading } from './parts.tsx';
import { UsageCell, useUsage } from './usage.tsx';

/** Further rows are rendered on request. */
const ROWS_LIMIT = 200;

/** An image name without registry and digest, which add little in a table row. */
const shortImage = (image: string): string => (image.split('/').at(-1) ?? '').replace(/@.*$/, '');

function Row({ workload, usage }: { workload: Workload; usage: Usage }): VNode {
  const { id, name, namespace, kind, ready, wanted, word, images, restarts } = workload;
  return (
    <tr>
      <th scope="row">
        <a href={workloadLink(id)}>{name}</a>
        <span class="soft">{namespace}</span>
      </th>
      <td class="state">
        <HealthMark of={markOf(workload)} isSaid /> {word}
      </td>
      <td class="number">{word === 'done' ? '' : `${ready} of ${wanted}`}</td>
      <UsageCell usage={usage} />
      <td class="kind">{kind}</td>
      <td class="image" title={images.join(', ')}>
        {images.map(shortImage).join(', ')}
      </td>
      <td class="number restarts">{restarts === 0 ? '' : restarts}</td>
    </tr>
  );
}

/** The arrow keys move the focus from row to row. */
function moveFocus(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step === undefined) return;
  const links = [...document.querySelectorAll<HTMLElement>('.find, .workloads th a')];
  const next = links[links.indexOf(event.target as HTMLElement) + step];
  if (next === undefined) return;
  event.preventDefault();
  next.focus();
}

export function WorkloadsPage({ cluster, find }: { cluster: Cluster; find: string }): VNode {
  const [isWhole, setWhole] = useState(false);
  const [cpu, memory] = useUsage();
  const all = cluster.workloads.value;
  const found = all
    .filter((workload) => isFound(workload, find))
    .sort((a, b) => byHealth(a.health, b.health) || (a.id < b.id ? -1 : 1));
  const shown = isWhole ? found : found.slice(0, ROWS_LIMIT);
  const whole = plural(all.length, 'workload');
  const count = find === '' ? whole : `${found.length} of ${whole}`;
  const type = (text: string): void => {
    // Typing adds no entry to the browser's history.
    history.replaceState(null, '', findLink(text));
    dispatchEvent(new HashChangeEvent('hashchange'));
  };
  return (
    <section onKeyDown={moveFocus}>
      <div class="title">
        <Heading>Workloads</Heading>
        <input
          class="find"
          type="search"
          aria-label="Find workloads"
          aria-keyshortcuts="/"
          placeholder="Find: shop -cart"
          autocomplete="off"
          value={find}
          onInput={({ currentTarget }) => type(currentTarget.value)}
        />
      </div>
      <p class="soft" role="status">
        {cluster.isKnown.value ? count : 'Looking…'}
      </p>
      {found.length > 0 && (
        <table class="workloads">
          <thead>
            <tr>
              {['Name', 'State', 'Pods', 'Last hour', 'Kind', 'Image', 'Restarts'].map((name) => (
                <th key={name} scope="col">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((workload) => (
              <Row key={workload.id} workload={workload} usage={usageOf(workload, cpu, memory)} />
            ))}
          </tbody>
        </table>
      )}
      {shown.length < found.length && (
        <button type="button" onClick={() => setWhole(true)}>
          Show all {found.length}
        </button>
      )}
    </section>
  );
}
