// Each unit reads this directly after its precompiled header (AssentPrecompile.cmake).
//
// Without this early use of a vtable, clang 22 omits from some units the virtual functions of the
// precompiled templates, such as those of std::format, and the program fails to link.
#pragma once

namespace assent::after_precompiled {

struct Polymorphic {
  virtual ~Polymorphic() = default;
};

inline void UseVtable() { const Polymorphic object; }

}  // namespace assent::after_precompiled
