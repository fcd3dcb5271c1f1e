# cmake -DINPUT=FILE -DOUTPUT=FILE -P EmbedBytes.cmake: writes the bytes of a file as a C++ initializer list.
file(READ ${INPUT} bytes HEX)
string(REGEX REPLACE ".." "0x\\0," bytes "${bytes}")
file(WRITE ${OUTPUT} "${bytes}\n")
