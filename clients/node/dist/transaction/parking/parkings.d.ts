import type { Links } from '../../branch/links.js';
import type { Context } from '../../values/context.js';
import { Parking } from './parking.js';
export declare class Parkings {
    #private;
    readonly links: Links;
    /** When a parking last began to release its connections. */
    freedAt: number;
    private constructor();
    static of(links: Links): Parkings;
    /** The caller must enter it at once. */
    find({ gtrid, token, remainingMs }: Context): Parking;
}
