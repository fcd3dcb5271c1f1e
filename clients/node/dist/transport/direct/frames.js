"use strict";
// The frames of a direct connection (docs/internals/direct-connections.md).
Object.defineProperty(exports, "__esModule", { value: true });
exports.FrameReader = exports.KIND = void 0;
exports.writeFrame = writeFrame;
exports.KIND = { hello: 1, ping: 2, end: 3, error: 4, message: 5 };
const HEADER_BYTES = 13;
// Of the id's eight bytes; a number holds these exactly.
const ID_BYTES = 6;
const PAYLOAD_BYTES_MAX = 16 << 20;
function writeFrame({ kind, id, payload }) {
    const bytes = Buffer.allocUnsafe(HEADER_BYTES + payload.length);
    bytes.writeUInt32LE(payload.length, 0);
    bytes.writeUInt8(kind, 4);
    bytes.writeUInt16LE(0, bytes.writeUIntLE(id, 5, ID_BYTES));
    bytes.set(payload, HEADER_BYTES);
    return bytes;
}
class FrameReader {
    #rest = Buffer.alloc(0);
    /** Returns the frames that these bytes complete. Throws if one is too large. */
    read(chunk) {
        const frames = [];
        let bytes = this.#rest.length > 0 ? Buffer.concat([this.#rest, chunk]) : chunk;
        while (bytes.length >= HEADER_BYTES) {
            const size = bytes.readUInt32LE(0);
            if (size > PAYLOAD_BYTES_MAX)
                throw new Error(`invalid response: a frame of ${size} bytes`);
            const end = HEADER_BYTES + size;
            if (end > bytes.length)
                break;
            const payload = bytes.subarray(HEADER_BYTES, end);
            frames.push({ kind: bytes.readUInt8(4), id: bytes.readUIntLE(5, ID_BYTES), payload });
            bytes = bytes.subarray(end);
        }
        this.#rest = bytes;
        return frames;
    }
}
exports.FrameReader = FrameReader;
