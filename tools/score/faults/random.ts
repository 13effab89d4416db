import { createHash } from 'node:crypto';

/** A repeatable source of random choices. */
export interface Random {
  chance(probability: number): boolean;
  /** @throws Error if the list is empty. */
  pick<T>(items: readonly T[]): T;
  shuffle<T>(items: readonly T[]): T[];
}

/** Returns the sequence for a key. Each case has its own, so it does not depend on the order in which cases run. */
export function createRandom(key: string): Random {
  let counter = 0;
  const next = (): number => createHash('sha256').update(`${key} ${counter++}`).digest().readUInt32BE() / 2 ** 32;
  return {
    chance: (probability) => next() < probability,
    pick(items) {
      const item = items[Math.floor(next() * items.length)];
      if (item === undefined) throw new Error('Cannot pick from an empty list.');
      return item;
    },
    shuffle: (items) =>
      items
        .map((item) => ({ item, rank: next() }))
        .sort((a, b) => a.rank - b.rank)
        .map(({ item }) => item),
  };
}
