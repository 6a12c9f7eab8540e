// Element-wise PromQL functions, which map each value to another.

const date = (value: number): Date => new Date(Math.trunc(value) * 1000);

const DAY_MS = 86_400_000;

/** PromQL's date functions. Input values are seconds since the Unix epoch, and dates are in UTC. */
const dateFunctions = {
  day_of_month: (value) => date(value).getUTCDate(),
  day_of_week: (value) => date(value).getUTCDay(),
  day_of_year: (value) => {
    const day = date(value);
    return Math.floor((day.getTime() - Date.UTC(day.getUTCFullYear(), 0, 1)) / DAY_MS) + 1;
  },
  days_in_month: (value) => {
    const day = date(value);
    return new Date(Date.UTC(day.getUTCFullYear(), day.getUTCMonth() + 1, 0)).getUTCDate();
  },
  hour: (value) => date(value).getUTCHours(),
  minute: (value) => date(value).getUTCMinutes(),
  month: (value) => date(value).getUTCMonth() + 1,
  year: (value) => date(value).getUTCFullYear(),
} satisfies Readonly<Record<string, (value: number) => number>>;

const mathFunctions: Readonly<Record<string, (value: number) => number>> = {
  abs: Math.abs,
  acos: Math.acos,
  acosh: Math.acosh,
  asin: Math.asin,
  asinh: Math.asinh,
  atan: Math.atan,
  atanh: Math.atanh,
  ceil: Math.ceil,
  cos: Math.cos,
  cosh: Math.cosh,
  deg: (value) => value * (180 / Math.PI),
  exp: Math.exp,
  floor: Math.floor,
  ln: Math.log,
  log10: Math.log10,
  log2: Math.log2,
  rad: (value) => value * (Math.PI / 180),
  sgn: Math.sign,
  sin: Math.sin,
  sinh: Math.sinh,
  sqrt: Math.sqrt,
  tan: Math.tan,
  tanh: Math.tanh,
};

export const isDateFunction = (name: string): name is keyof typeof dateFunctions =>
  Object.hasOwn(dateFunctions, name);

export const valueFunctionOf = (name: string): ((value: number) => number) | undefined =>
  isDateFunction(name)
    ? dateFunctions[name]
    : Object.hasOwn(mathFunctions, name)
      ? mathFunctions[name]
      : undefined;

/** Functions with additional scalar arguments. These are the same for all series, and may differ from step to step. */
export const boundFunctions: Readonly<
  Record<string, (value: number, numbers: readonly number[]) => number>
> = {
  clamp: (value, [least, most]) => Math.max(least!, Math.min(most!, value)),
  clamp_min: (value, [least]) => Math.max(least!, value),
  clamp_max: (value, [most]) => Math.min(most!, value),
  // Halves round up. Dividing by the inverse loses less precision.
  round: (value, [unit = 1]) => Math.floor(value * (1 / unit) + 0.5) / (1 / unit),
};
