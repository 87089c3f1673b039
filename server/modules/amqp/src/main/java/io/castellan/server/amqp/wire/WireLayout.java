package io.castellan.server.amqp.wire;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How one Java type is written, read and skipped. {@link RecordCodec} describes the bytes.
 *
 * @param absent the value of a tagged field that is left out
 */
record WireLayout(
    Encoder encoder, Decoder decoder, Consumer<ByteBuf> skipper, @Nullable Object absent) {
  interface Encoder {
    void write(ByteBuf out, Object value, Trailer trailer);
  }

  interface Decoder {
    Object read(ByteBuf in, Trailer trailer);
  }

  private record Component(Method accessor, WireLayout layout, @Nullable Short tag) {}

  /** Writes a value and its trailer. */
  void write(ByteBuf out, Object value) {
    Trailer trailer = new Trailer(out.writerIndex());
    encoder.write(out, value, trailer);
    trailer.write(out);
  }

  /** Reads a value and its trailer, which ends where the buffer does. */
  Object read(ByteBuf in) {
    int start = in.readerIndex();
    skipper.accept(in);
    Trailer trailer = Trailer.read(start, in);
    Object value = decoder.read(in.readerIndex(start), trailer);
    in.readerIndex(in.writerIndex());
    return value;
  }

  static WireLayout of(Type generic) {
    if (generic instanceof ParameterizedType list && list.getRawType() == List.class) {
      return listOf(of(list.getActualTypeArguments()[0]));
    }
    Class<?> type = (Class<?>) generic;
    boolean boxed = !type.isPrimitive();
    if (type == boolean.class || type == Boolean.class) {
      return WireLayout.<Boolean>leaf(
          ByteBuf::writeBoolean, ByteBuf::readBoolean, in -> 1, boxed ? null : false);
    } else if (type == int.class || type == Integer.class) {
      return WireLayout.<Integer>leaf(
          ByteBuf::writeInt, ByteBuf::readInt, in -> Integer.BYTES, boxed ? null : 0);
    } else if (type == long.class || type == Long.class) {
      return WireLayout.<Long>leaf(
          ByteBuf::writeLong, ByteBuf::readLong, in -> Long.BYTES, boxed ? null : 0L);
    } else if (type == double.class) {
      return leaf(ByteBuf::writeDouble, ByteBuf::readDouble, in -> Double.BYTES, 0.0);
    } else if (type == String.class) {
      return leaf(RecordCodec::writeString, RecordCodec::readString, WireLayout::stringBytes, "");
    } else if (type == byte[].class) {
      return leaf(RecordCodec::writeBytes, RecordCodec::readBytes, ByteBuf::readInt, new byte[0]);
    } else if (type == FieldTable.class) {
      return WireLayout.<FieldTable>leaf(
          (out, table) -> table.write(out), FieldTable::read, ByteBuf::readInt, FieldTable.EMPTY);
    }
    return type.isEnum() ? enumOf(type) : type.isSealed() ? sealedOf(type) : recordOf(type);
  }

  @SuppressWarnings("unchecked") // A layout only gets values of the type that it was made for.
  private static <V> WireLayout leaf(
      BiConsumer<ByteBuf, V> writer,
      Function<ByteBuf, V> reader,
      ToIntFunction<ByteBuf> length,
      @Nullable Object absent) {
    return new WireLayout(
        (out, value, trailer) -> writer.accept(out, (V) value),
        (in, trailer) -> reader.apply(in),
        in -> in.skipBytes(length.applyAsInt(in)),
        absent);
  }

  private static int stringBytes(ByteBuf in) {
    int length = in.readInt();
    return length >= 0 ? length : Math.multiplyExact(length, -Character.BYTES);
  }

  private static WireLayout listOf(WireLayout element) {
    return new WireLayout(
        (out, value, trailer) -> {
          out.writeInt(((List<?>) value).size());
          ((List<?>) value).forEach(item -> element.encoder.write(out, item, trailer));
        },
        (in, trailer) -> {
          List<Object> list = new ArrayList<>();
          for (int left = in.readInt(); left > 0; left--) {
            list.add(element.decoder.read(in, trailer));
          }
          return List.copyOf(list);
        },
        in -> {
          for (int left = in.readInt(); left > 0; left--) {
            element.skipper.accept(in);
          }
        },
        List.of());
  }

  private static WireLayout enumOf(Class<?> type) {
    Map<String, Object> constants =
        Stream.<Object>of((Object[]) type.getEnumConstants())
            .collect(Collectors.toMap(constant -> id((Enum<?>) constant), constant -> constant));
    Map<Object, String> ids = new HashMap<>();
    constants.forEach((id, constant) -> ids.put(constant, id));
    return leaf(
        (out, value) -> RecordCodec.writeString(out, requireNonNull(ids.get(value))),
        in -> lookUp(constants, in),
        WireLayout::stringBytes,
        null);
  }

  private static WireLayout sealedOf(Class<?> type) {
    Map<Class<?>, String> ids =
        alternatives(type).collect(Collectors.toMap(kind -> kind, WireLayout::declaredId));
    Map<String, WireLayout> layouts =
        alternatives(type).collect(Collectors.toMap(WireLayout::declaredId, WireLayout::of));
    return new WireLayout(
        (out, value, trailer) -> {
          String id = requireNonNull(ids.get(value.getClass()));
          RecordCodec.writeString(out, id);
          requireNonNull(layouts.get(id)).encoder.write(out, value, trailer);
        },
        (in, trailer) -> lookUp(layouts, in).decoder.read(in, trailer),
        in -> lookUp(layouts, in).skipper.accept(in),
        null);
  }

  static Stream<Class<?>> alternatives(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(WireLayout::alternatives)
        : Stream.of(type);
  }

  /** A reply code's id is its name in the AMQP specification. */
  static String id(Enum<?> constant) {
    return constant instanceof ReplyCode
        ? constant.name()
        : declaredId(reflect(() -> constant.getDeclaringClass().getField(constant.name())));
  }

  static String declaredId(AnnotatedElement element) {
    return requireNonNull(element.getAnnotation(WireId.class), () -> element + " needs a @WireId")
        .value();
  }

  private static <V> V lookUp(Map<String, V> byId, ByteBuf in) {
    String id = RecordCodec.readString(in);
    V found = byId.get(id);
    if (found == null) {
      throw new IllegalArgumentException("this release does not know " + id);
    }
    return found;
  }

  private static WireLayout recordOf(Class<?> type) {
    Component[] components =
        Stream.of(type.getRecordComponents()).map(WireLayout::component).toArray(Component[]::new);
    WireLayout[] untagged =
        Stream.of(components)
            .filter(field -> field.tag == null)
            .map(Component::layout)
            .toArray(WireLayout[]::new);
    Class<?>[] types =
        Stream.of(type.getRecordComponents())
            .map(RecordComponent::getType)
            .toArray(Class<?>[]::new);
    Constructor<?> constructor = reflect(() -> type.getDeclaredConstructor(types));
    constructor.setAccessible(true);
    return new WireLayout(
        (out, value, trailer) -> {
          int index = out.writerIndex();
          out.writeByte(untagged.length);
          for (Component field : components) {
            Object content = reflect(() -> field.accessor.invoke(value));
            if (field.tag == null) {
              field.layout.encoder.write(out, content, trailer);
            } else if (content != null && !Objects.deepEquals(content, field.layout.absent)) {
              field.layout.write(trailer.add(index, field.tag), content);
            }
          }
        },
        (in, trailer) -> {
          int index = in.readerIndex();
          in.skipBytes(1);
          @Nullable Object[] values = new Object[components.length];
          for (int i = 0; i < values.length; i++) {
            Component field = components[i];
            if (field.tag == null) {
              values[i] = field.layout.decoder.read(in, trailer);
            } else {
              ByteBuf content = trailer.find(index, field.tag);
              values[i] = content == null ? field.layout.absent : field.layout.read(content);
            }
          }
          return reflect(() -> constructor.newInstance(values));
        },
        in -> {
          if (in.readByte() != untagged.length) {
            throw new IllegalArgumentException(
                "this release does not know that form of " + type.getSimpleName());
          }
          for (WireLayout field : untagged) {
            field.skipper.accept(in);
          }
        },
        null);
  }

  private static Component component(RecordComponent component) {
    Method accessor = component.getAccessor();
    accessor.setAccessible(true);
    Tagged tagged = component.getAnnotation(Tagged.class);
    return new Component(
        accessor, of(component.getGenericType()), tagged == null ? null : tagged.value());
  }

  private interface Reflection<V> {
    V call() throws ReflectiveOperationException;
  }

  private static <V> V reflect(Reflection<V> reflection) {
    try {
      return reflection.call();
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
