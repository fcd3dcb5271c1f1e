// The parkings of one client that accept calls.
import type {Links} from '../../branch/links.js';
import type {Context} from '../../values/context.js';
import {Deadline} from '../../values/time.js';
import {performance} from '../../values/timers.js';
import {State} from '../state.js';
import {Parking} from './parking.js';

const byClient = new WeakMap<Links, Parkings>();

export class Parkings {
  /** When a parking last began to release its connections. */
  freedAt = 0;
  readonly #open = new Map<string, Parking>();

  private constructor(readonly links: Links) {}

  static of(links: Links): Parkings {
    const parkings = byClient.get(links) ?? new Parkings(links);
    byClient.set(links, parkings);
    return parkings;
  }

  /** The caller must enter it at once. */
  find({gtrid, token, remainingMs}: Context): Parking {
    // The leader has not checked the token yet, so a wrong one must not reach the parking of other calls.
    const key = `${gtrid};${token}`;
    const known = this.#open.get(key);
    if (known) return known;
    const state = new State(gtrid, token, new Deadline(remainingMs), 'joined', undefined);
    const parking = new Parking(state, this.links, (hadSessions) => {
      this.#open.delete(key);
      if (hadSessions) this.freedAt = performance.now();
    });
    this.#open.set(key, parking);
    return parking;
  }
}
