// Its folder is in no layer.
