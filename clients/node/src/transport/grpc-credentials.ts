// TLS for a gRPC channel. gRPC's own credentials fix the certificates, and send an IP address in SNI.
import {once} from 'node:events';
import {connect} from 'node:tls';
import {credentials, type ChannelCredentials, type ChannelOptions} from '@grpc/grpc-js';
import {HandshakeCredentials} from '../values/library-internals.js';
import {ignore} from '../values/patch.js';
import {socketOptions, type Tls} from './tls.js';

/** A Unix socket uses no TLS. */
export function channelSecurity(endpoint: string, tls: Tls | undefined): [ChannelCredentials, ChannelOptions] {
  if (!tls || endpoint.startsWith('unix:')) return [credentials.createInsecure(), {}];
  const secure = new HandshakeCredentials(async (plain) => {
    const socket = connect({...socketOptions(endpoint, tls), socket: plain, ALPNProtocols: ['h2'],
      ciphers: process.env.GRPC_SSL_CIPHER_SUITES, rejectUnauthorized: true});
    await once(socket.on('error', ignore), 'secureConnect');
    return socket;
  });
  return [secure, tls.servername ? {'grpc.ssl_target_name_override': tls.servername} : {}];
}
