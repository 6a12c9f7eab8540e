// Copies this machine's price from a file to its Node, for prices that change by the hour.

import { unreachable, type Actor, type Context, type Result } from '../../../../runtime/index.ts';
import { PRICE_KEY } from '../../../objects/scheduling/node-price.ts';
import type { Objects } from '../../../objects/objects.ts';

const READ_INTERVAL_MS = 60_000;

export interface PriceOptions {
  readonly name: string;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly read: () => Promise<Result<string>>;
}

type PriceMessage =
  | { readonly type: 'poll' }
  | { readonly type: 'read'; readonly outcome: Result<string> }
  | { readonly type: 'written'; readonly outcome: Result<unknown> };

function write({ name, objects }: PriceOptions, price: string, ctx: Context<PriceMessage>): void {
  const node = objects.view.get('Node', '', name);
  if (node === undefined || node.metadata.annotations?.[PRICE_KEY] === price) return;
  const annotations = { ...node.metadata.annotations, [PRICE_KEY]: price };
  const object = { ...node, metadata: { ...node.metadata, annotations } };
  ctx.run(
    () => objects.write([{ type: 'update', kind: 'Node', object }]),
    (outcome) => ({ type: 'written', outcome }),
  );
}

/** While the file cannot be read, the last price stays. */
export const priceActor: Actor<PriceMessage, PriceOptions, PriceOptions> = {
  start: (options, ctx) => {
    ctx.self.tell({ type: 'poll' });
    return options;
  },
  receive: (options, message, ctx) => {
    const warn = ({ message: why }: Error): void =>
      ctx.log.warn('failed to update the price of this machine', { why });
    switch (message.type) {
      case 'poll':
        ctx.after('poll', READ_INTERVAL_MS, { type: 'poll' });
        ctx.run(options.read, (outcome) => ({ type: 'read', outcome }));
        return options;
      case 'read':
        if (message.outcome.ok) write(options, message.outcome.value, ctx);
        else warn(message.outcome.error);
        return options;
      case 'written':
        if (!message.outcome.ok) warn(message.outcome.error);
        return options;
      default:
        return unreachable(message);
    }
  },
};
