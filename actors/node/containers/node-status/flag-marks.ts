// The labels, taints and price that a service's flags have put on its Node, so that `--unset` removes them. Pure.

import type { Taint } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { PRICE_KEY } from '../../../objects/scheduling/node-price.ts';

/** Has the flags of the last start, separated by spaces. */
const FLAGS_KEY = 'skein.dev/node-flags';

type Texts = Readonly<Record<string, string>>;

export interface MarkFlags {
  readonly labels: Texts;
  readonly taints: readonly Taint[];
  readonly price?: string | undefined;
}

const labelFlag = ([key, value]: readonly [string, string]): string => `--label=${key}=${value}`;
const taintFlag = ({ key, value = '', effect }: Taint): string =>
  `--taint=${key}=${value}:${effect}`;
const priceFlag = (price: string): string => `--price=${price}`;

/** The annotation that records these flags. */
export function flagsAnnotation({ labels, taints, price }: MarkFlags): Texts {
  const flags = [
    ...Object.entries(labels).map(labelFlag),
    ...taints.map(taintFlag),
    ...(price === undefined ? [] : [priceFlag(price)]),
  ];
  return flags.length === 0 ? {} : { [FLAGS_KEY]: flags.join(' ') };
}

/** The Node without the marks of its recorded flags. A mark whose value a user has changed since is the user's. */
export function withoutFlagMarks(node: Stored<'Node'>): Stored<'Node'> {
  const { [FLAGS_KEY]: recorded, ...annotations } = node.metadata.annotations ?? {};
  if (recorded === undefined) return node;
  const flags = recorded.split(' ');
  const labels = Object.entries(node.metadata.labels ?? {}).filter(
    (label) => !flags.includes(labelFlag(label)),
  );
  const { [PRICE_KEY]: price = '', ...unpriced } = annotations;
  const taints = node.spec?.taints?.filter((taint) => !flags.includes(taintFlag(taint)));
  return {
    ...node,
    metadata: {
      ...node.metadata,
      labels: Object.fromEntries(labels),
      annotations: flags.includes(priceFlag(price)) ? unpriced : annotations,
    },
    spec: { ...node.spec, ...(taints !== undefined && { taints }) },
  };
}
