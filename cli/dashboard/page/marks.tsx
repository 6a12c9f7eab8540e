// Icons for health states, so that colour is never the only signal, and Skein's logo.

import type { VNode } from 'preact';
import type { Health } from '../health.ts';
import type { Workload } from '../workloads.ts';

export type Mark = Health | 'note' | 'off';

const WORDS: Readonly<Record<Mark, string>> = {
  well: 'Healthy',
  unknown: 'Health unknown',
  busy: 'In progress',
  attention: 'Needs attention',
  fault: 'Fault',
  note: 'Note',
  off: 'Off',
};

const SHAPES: Readonly<Record<Mark, VNode>> = {
  well: (
    <>
      <circle cx="8" cy="8" r="7" />
      <path class="cut" d="M4.800 8.300l2.200 2.200 4.200-4.700" />
    </>
  ),
  unknown: (
    <>
      <circle class="ring" cx="8" cy="8" r="6.500" />
      <path
        class="line"
        d="M6.300 6.400C6.500 4.300 9.700 4.400 9.700 6.400 9.700 7.600 8 7.700 8 8.800M8 11.300v.1"
      />
    </>
  ),
  busy: (
    <>
      <circle class="ring" cx="8" cy="8" r="6" />
      <path class="line" d="M8 4.500V8l2.300 1.600" />
    </>
  ),
  attention: (
    <>
      <path d="M8 1.200 15.300 14.300H.7z" />
      <path class="cut" d="M8 6v3.600M8 11.900v.1" />
    </>
  ),
  fault: (
    <>
      <path d="M5 1h6l4 4v6l-4 4H5l-4-4V5z" />
      <path class="cut" d="M5.600 5.600l4.800 4.800M10.400 5.600l-4.800 4.800" />
    </>
  ),
  note: (
    <>
      <rect class="ring" x="2" y="2" width="12" height="12" rx="3" />
      <path class="line" d="M8 7.500V11M8 5v.1" />
    </>
  ),
  off: <circle class="ring" cx="8" cy="8" r="6" />,
};

/** A workload that is scaled to zero, suspended or failed long ago has no finding, but is not healthy either. */
export const markOf = ({ health, word }: Workload): Mark =>
  health === 'well' && ['off', 'suspended', 'failed'].includes(word) ? 'off' : health;

/** Has a text alternative for screen readers, unless the word is shown beside it. */
export const HealthMark = ({ of, isSaid = false }: { of: Mark; isSaid?: boolean }): VNode => (
  <svg
    class={`mark ${of}`}
    viewBox="0 0 16 16"
    {...(isSaid ? { 'aria-hidden': true } : { role: 'img', 'aria-label': WORDS[of] })}
  >
    {SHAPES[of]}
  </svg>
);

/** Skein's logo: a skein of geese. */
export const Geese = (): VNode => (
  <svg class="geese" viewBox="0 0 32 24" aria-hidden="true">
    <path d="M2 17l4-3 4 3M8 10.500l4-3 4 3M14.500 4.500l4-3 4 3M19 11.500l4-3 4 3M22.500 19l4-3 4 3" />
  </svg>
);
