import { type ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js';
import { type Tls } from './tls.js';
/** A Unix socket uses no TLS. */
export declare function channelSecurity(endpoint: string, tls: Tls | undefined): [ChannelCredentials, ChannelOptions];
