/** How many units of a growing resource something that it depends on has room for. */
export interface Room {
  /** Names it, as the subject of a sentence. */
  dependency: string;
  /** Undefined if its limit is not known. */
  count: number | undefined;
  /** The use and the limit that give the count, as a clause. */
  basis: string;
}

/** A resource that asks more of its dependencies after a plan. */
export interface Growth {
  name: string;
  /** What it is counted in, such as `replicas` or `tasks`. */
  unit: string;
  after: number;
  rooms: Room[];
  /** Says in a clause what shows that a dependency is saturated already. */
  saturation?: string | undefined;
}

/** The use of a limit. `own` is the part of the growing resource. If that is not known, all of the use counts. */
interface Usage {
  used: number;
  max: number;
  own?: number | undefined;
}

/** Returns how many units fit within a limit, if each uses as much as one of the present ones does. */
export const countFitting = (present: number, { used, max, own = used }: Usage): number =>
  own > 0 && present > 0 ? Math.max(0, Math.floor((present * (max - used + own)) / own)) : Infinity;
