// A keyed mutex: runs tasks of the same name one after the other, where they would otherwise conflict.

/** Starts `work` after all earlier work with this name has ended, and settles with the outcome of `work`. */
export type TakeTurns = <T>(name: string, work: () => Promise<T>) => Promise<T>;

/** Keeps a name only while work is queued under that name. The caller must limit the amount of queued work. */
export function createTurns(): TakeTurns {
  const last = new Map<string, Promise<unknown>>();
  return (name, work) => {
    const before = last.get(name) ?? Promise.resolve();
    const turn = before.then(work, work);
    last.set(name, turn);
    const forget = (): void => {
      if (last.get(name) === turn) last.delete(name);
    };
    turn.then(forget, forget);
    return turn;
  };
}
