// The PEM files of a client, which are read again for each connection.
import {createPrivateKey, X509Certificate} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {resolve} from 'node:path';
import {createSecureContext} from 'node:tls';
import {invalid, messageOf} from '../values/errors.js';
import {warn} from '../values/warnings.js';

export interface Pems {
  readonly ca: Buffer | undefined;
  readonly cert?: Buffer | undefined;
  readonly key?: Buffer | undefined;
}

/** `setting` is the option or variable that names the file. */
export type PemFile = readonly [setting: string, path: string | undefined];

/** `check` throws unless the content is usable. `before` is the content at the last successful reading. */
function readPem([setting, path]: PemFile, before: Buffer | undefined, check: (pem: Buffer) => unknown): Buffer {
  if (!path) throw invalid(`${setting} is not set, but the other TLS settings require it`);
  try {
    const pem = readFileSync(path);
    // OpenSSL accepts a bundle that ends in the middle of a later certificate.
    const cutShort = pem.lastIndexOf('-----BEGIN') > pem.lastIndexOf('-----END');
    if (before && cutShort && !pem.equals(before)) throw new Error('it is incomplete');
    check(pem);
    return pem;
  } catch (error) {
    throw invalid(`${setting} is ${JSON.stringify(path)}, which is not a usable PEM file: ${messageOf(error)}`);
  }
}

const parseCertificate = (pem: Buffer): X509Certificate => new X509Certificate(pem.toString());
const absolute = ([setting, path]: PemFile): PemFile => [setting, path && resolve(path)];

export class TlsFiles {
  readonly #files: readonly [PemFile, PemFile, PemFile];
  #good: Pems | undefined;
  #problem = '';

  /** Throws unless the files are usable. */
  constructor(ca: PemFile, cert: PemFile, key: PemFile) {
    this.#files = [absolute(ca), absolute(cert), absolute(key)];
    this.read();
  }

  /** While the files are unusable, as in the middle of a replacement, it returns their last usable content. */
  readonly read = (): Pems => {
    try {
      this.#good = this.#load();
      this.#problem = '';
    } catch (error) {
      if (!this.#good) throw error;
      const problem = messageOf(error);
      if (problem !== this.#problem) warn(`the client keeps its previous certificates, because ${problem}`);
      this.#problem = problem;
    }
    return this.#good;
  };

  #load(): Pems {
    const [caFile, certFile, keyFile] = this.#files;
    const ca = readPem(caFile, this.#good?.ca, parseCertificate);
    if (!certFile[1] && !keyFile[1]) return {ca};
    const cert = readPem(certFile, this.#good?.cert, parseCertificate);
    return {ca, cert, key: readPem(keyFile, this.#good?.key, (key) => {
      if (!parseCertificate(cert).checkPrivateKey(createPrivateKey(key))) {
        throw new Error(`it is not the key of ${JSON.stringify(certFile[1])}`);
      }
      createSecureContext({cert, key});
    })};
  }
}
