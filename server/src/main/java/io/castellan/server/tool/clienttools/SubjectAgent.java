package io.castellan.server.tool.clienttools;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodBuilder;
import java.lang.classfile.MethodElement;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.security.ProtectionDomain;
import javax.security.auth.Subject;
import org.jspecify.annotations.Nullable;

/**
 * A Java agent that lets Kafka's clients before 3.9.1 log in with SASL. They find their credentials
 * with {@code Subject.getSubject}, which always throws since Java 24. The agent makes it return
 * {@link Subject#current}. Its jar has only this class.
 */
public final class SubjectAgent implements ClassFileTransformer {
  private static final ClassDesc SUBJECT = ClassDesc.of(Subject.class.getName());

  private SubjectAgent() {}

  public static void premain(@Nullable String options, Instrumentation jvm)
      throws UnmodifiableClassException {
    var agent = new SubjectAgent();
    jvm.addTransformer(agent, true);
    jvm.retransformClasses(Subject.class);
    jvm.removeTransformer(agent);
  }

  @Override
  public byte @Nullable [] transform(
      ClassLoader loader, String name, Class<?> type, ProtectionDomain domain, byte[] bytes) {
    if (type != Subject.class) {
      return null;
    }
    ClassFile files = ClassFile.of();
    return files.transformClass(
        files.parse(bytes),
        ClassTransform.transformingMethods(
            method -> method.methodName().equalsString("getSubject"), SubjectAgent::callCurrent));
  }

  private static void callCurrent(MethodBuilder method, MethodElement element) {
    if (element instanceof CodeModel) {
      method.withCode(
          code -> code.invokestatic(SUBJECT, "current", MethodTypeDesc.of(SUBJECT)).areturn());
    } else {
      method.with(element);
    }
  }
}
