export type Value = string | number;
export type Dictionary = Record<string, string>;

export const count = (n: number, noun: string) => `${n} ${noun}${n === 1 ? "" : "s"}`;
