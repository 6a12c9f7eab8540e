// The Node annotation with the hourly price of its machine.

/** The value is an amount such as `0.12`, in any one currency. */
export const PRICE_KEY = 'skein.dev/price';
