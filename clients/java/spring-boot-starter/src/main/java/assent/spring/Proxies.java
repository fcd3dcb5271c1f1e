package assent.spring;

import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;

/** Determines which kind of proxy can replace a bean. */
final class Proxies {
  private Proxies() {}

  /** The type that the application may rely on. It is NONE for an inner bean. */
  static ResolvableType declaredType(ConfigurableListableBeanFactory beans, String name) {
    return beans.containsBeanDefinition(name)
        ? beans.getMergedBeanDefinition(name).getResolvableType() : ResolvableType.NONE;
  }

  /** A final method or a field of the proxy would not reach the bean. */
  static boolean canSubclass(Class<?> type) {
    return type == Object.class || !Modifier.isFinal(type.getModifiers())
        && reachable(type.getDeclaredFields()).findAny().isEmpty()
        && reachable(type.getDeclaredMethods()).noneMatch(Modifier::isFinal)
        && canSubclass(type.getSuperclass());
  }

  /** The modifiers of the instance members that an application's other classes may use. */
  private static Stream<Integer> reachable(Member[] members) {
    return Stream.of(members).filter(member -> !member.isSynthetic()).map(Member::getModifiers)
        .filter(bits -> (bits & (Modifier.STATIC | Modifier.PRIVATE | Modifier.PROTECTED)) == 0);
  }
}
