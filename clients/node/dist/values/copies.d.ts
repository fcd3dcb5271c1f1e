export declare function shareAmongCopies<Api>(api: Api): Api;
