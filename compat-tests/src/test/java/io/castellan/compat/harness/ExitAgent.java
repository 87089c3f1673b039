package io.castellan.compat.harness;

import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.TypeKind;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.util.function.IntConsumer;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.jspecify.annotations.Nullable;

/**
 * A Java agent that keeps a tool from ending the JVM. If the thread group of a caller of {@link
 * Runtime#exit} or {@link Runtime#halt} is an {@link IntConsumer}, it first receives the status.
 */
public final class ExitAgent implements ClassFileTransformer {
  private static final ClassDesc THREAD = ClassDesc.of(Thread.class.getName());
  private static final ClassDesc GROUP = ClassDesc.of(ThreadGroup.class.getName());
  private static final ClassDesc CONSUMER = ClassDesc.of(IntConsumer.class.getName());

  private ExitAgent() {}

  /** Returns the option that loads the agent into a JVM with this class on its class path. */
  static String option() throws IOException {
    Path jar = TestResourceLocator.classes().resolveSibling("exit-agent.jar");
    return "-javaagent:" + BuildCache.get(jar, ExitAgent::writeJar);
  }

  private static Path writeJar(Path directory) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", ExitAgent.class.getName());
    attributes.putValue("Can-Retransform-Classes", "true");
    Path jar = directory.resolve("agent.jar");
    try (OutputStream out = Files.newOutputStream(jar)) {
      new JarOutputStream(out, manifest).close();
    }
    return jar;
  }

  public static void premain(@Nullable String options, Instrumentation jvm)
      throws UnmodifiableClassException {
    var agent = new ExitAgent();
    jvm.addTransformer(agent, true);
    jvm.retransformClasses(Runtime.class);
    jvm.removeTransformer(agent);
  }

  @Override
  public byte @Nullable [] transform(
      ClassLoader loader, String name, Class<?> type, ProtectionDomain domain, byte[] bytes) {
    if (type != Runtime.class) {
      return null;
    }
    ClassFile files = ClassFile.of();
    return files.transformClass(
        files.parse(bytes),
        ClassTransform.transformingMethodBodies(
            method -> method.methodName().stringValue().matches("exit|halt"), new Prologue()));
  }

  private static final class Prologue implements CodeTransform {
    @Override
    public void atStart(CodeBuilder code) {
      int group = code.allocateLocal(TypeKind.REFERENCE);
      code.invokestatic(THREAD, "currentThread", MethodTypeDesc.of(THREAD))
          .invokevirtual(THREAD, "getThreadGroup", MethodTypeDesc.of(GROUP))
          .astore(group)
          .aload(group)
          .instanceOf(CONSUMER)
          .ifThen(then ->
              then.aload(group)
                  .checkcast(CONSUMER)
                  .iload(code.parameterSlot(0))
                  .invokeinterface(CONSUMER, "accept", MethodTypeDesc.of(CD_void, CD_int)));
    }

    @Override
    public void accept(CodeBuilder code, CodeElement element) {
      code.with(element);
    }
  }
}
