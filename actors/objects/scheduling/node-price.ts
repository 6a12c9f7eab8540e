// Where a Node says what an hour of its machine costs.

/** The annotation: an amount such as `0.12`, in any one currency. */
export const PRICE_KEY = 'skein.dev/price';
